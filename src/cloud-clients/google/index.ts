export { googleApi, googleToken } from './sign-in.js';
