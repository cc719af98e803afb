export { impersonated } from './impersonation.js';
export { googleApi, googleToken } from './sign-in.js';
