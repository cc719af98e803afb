export {
  ACKNOWLEDGEMENT_FILE,
  type AcknowledgementEntry,
  assertNarrow,
  parseAcknowledgements,
} from './acknowledge/file.js';
export { reliedOnBy } from './acknowledge/mark.js';
export type { ReviewEdits } from './acknowledge/review-edits.js';
export { postApplyResult } from './deliver/github/apply-result.js';
export { approverOf } from './deliver/github/approver.js';
export { followsPullRequest, githubContext, gitlabContext, targetOfJob } from './deliver/github/context.js';
export { postReview } from './deliver/github/post.js';
export { setOutputs } from './deliver/github/step-summary.js';
export { REVIEW_FILE, writeArtifact, writeReport } from './deliver/report.js';
export { refusalOf } from './fingerprint/refusal.js';
export { type PlanMask, planMaskOf } from './mask/plan-mask.js';
export type { Review } from './model.js';
export { isPlanOrReview, type PlanSource, parseJson, plansIn } from './plan/documents.js';
export type { PlanDocument } from './plan/format.js';
export { toPlan } from './plan/parse.js';
export { joinReviews, projectsOf } from './projects/join.js';
export { copyable } from './render/commands.js';
export { FORMATS, type Format, type RenderOptions, render, renderOptionsFor } from './render/index.js';
export { isReviewJson, toReview } from './render/json.js';
export { securityOnly } from './render/security-only.js';
export { reviewPlan } from './review.js';
export { isRefusal, type PlanError } from './verdict/failed-plan.js';
export { assumedSchemaOf } from './verdict/offline.js';
