export { holdersIn } from './holders.js';
