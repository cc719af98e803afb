// What `import … from 'quorate'` gives.
import { printErrorsPlainly } from './constructs/index.js';

export * from './constructs/index.js';

printErrorsPlainly();
