// Which CI file `init` writes for the review of pull requests, and what it tells the user.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { deployerRoleName, forgeOf } from '../../schema/index.js';
import type { Deploy } from './deploy-workflow.js';
import { githubHostOf, githubWorkflow } from './github-workflow.js';
import { gitlabJobs } from './gitlab-jobs.js';
import { placementIn } from './gitlab-pipeline.js';
import { remoteOf } from './repository-identity.js';
import { CI_GUIDE, layoutOf } from './review-job.js';

const INCLUDED = '.gitlab/quorate.yml';

const REPLACES = `\nIf this project uses Auto DevOps, an external CI or another configuration file, read ${CI_GUIDE} before you commit .gitlab-ci.yml.`;
const CONDITIONAL = `\nEach of your jobs has conditions. Quorate's jobs run only in pipelines that have another job: see ${CI_GUIDE}.`;

interface Workflow {
  /** Relative to the project. */
  readonly path: string;
  readonly text: string;
  /** What the user has to do, because `init` changes no existing file. */
  readonly advice: readonly string[];
}

/**
 * The workflow for GitLab if the repository's remote or pipeline is there, and for GitHub otherwise.
 *
 * @param isOptional whether the stack `prod` exists only once it has share holders
 * @param deploy adds a job that deploys what a person has approved
 */
export function reviewWorkflow(dir: string, isOptional = false, deploy?: Deploy): Workflow {
  const layout = layoutOf(dir);
  const textOf = (path: string) => (existsSync(join(dir, path)) ? readFileSync(join(dir, path), 'utf8') : undefined);
  /** `init` keeps a file that exists. */
  const adviceOnDeploy = (path: string) =>
    deploy && textOf(path)?.includes(deployerRoleName('prod')) === false
      ? [`\n${path} has no job that deploys. To get one, remove Quorate's jobs or the file, and run init again.`]
      : [];
  if (deploy ? forgeOf(deploy.ci).isGitHub : !remoteOf(dir).isGitLab) {
    const path = join(layout.root, '.github/workflows/quorate.yml');
    const text = githubWorkflow(layout, githubHostOf(join(dir, layout.root)), isOptional, deploy);
    const kept = textOf(path) ?? text;
    const isOther = !kept.includes('--against') || !kept.includes(layout.project);
    const advice = `\n${path} exists. For a review of this project that needs no credentials, rename it and run init again.`;
    return { path, text, advice: isOther ? [advice] : adviceOnDeploy(path) };
  }
  const pipeline = join(layout.root, '.gitlab-ci.yml');
  const existing = textOf(pipeline);
  const isIncluded = existing?.includes(INCLUDED);
  if (existing === undefined || (existing.includes('quorate-review:') && !isIncluded)) {
    const advice = existing === undefined ? [REPLACES] : adviceOnDeploy(pipeline);
    return { path: pipeline, text: gitlabJobs(layout, undefined, isOptional, deploy), advice };
  }
  const path = join(layout.root, INCLUDED);
  const placement = placementIn(join(dir, layout.root), INCLUDED);
  // A second `include` would replace the first.
  const inclusion = /^include:/m.test(existing)
    ? `\nAdd to the list \`include\` in ${pipeline}:\n  - local: ${INCLUDED}`
    : `\nAdd to ${pipeline}:\ninclude:\n  - local: ${INCLUDED}`;
  const advice = isIncluded ? [] : [inclusion, ...(placement.isConditional ? [CONDITIONAL] : [])];
  return {
    path,
    text: gitlabJobs(layout, placement, isOptional, deploy),
    advice: [...advice, ...adviceOnDeploy(path)],
  };
}
