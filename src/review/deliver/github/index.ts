export { postApplyResult } from './apply-result.js';
export { followsPullRequest, githubContext, gitlabContext } from './context.js';
export { postReview } from './post.js';
export { setOutputs } from './step-summary.js';
