export { probeSandbox } from '../../sandbox/index.js';
