export { LinesView } from './deploy/views.js';
