// What `import … from 'quorate'` gives.
import { printErrorsPlainly } from './constructs/plain-errors.js';

export * from './constructs/index.js';

printErrorsPlainly();
