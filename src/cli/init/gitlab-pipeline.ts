// What Quorate's jobs need to know about an existing GitLab pipeline (decision 093).
import { join } from 'node:path';
import * as z from 'zod';
import { readCiFile, usualRunner } from './review-job.js';

/** Where jobs go in a pipeline. */
export interface Placement {
  readonly stage: string;
  /** Runner tags; undefined if the pipeline's default applies. */
  readonly tags?: readonly string[] | undefined;
  /** Whether all existing jobs have conditions, so that some changes may get no pipeline. */
  readonly isConditional?: boolean;
}

const KEYWORDS = /^(\..*|default|include|stages|variables|workflow|spec|image|services|cache|(before|after)_script)$/;

const names = z.array(z.string());
const job = z.looseObject({ extends: names.or(z.string()).optional(), tags: names.optional().catch(undefined) });
type Job = z.infer<typeof job>;
const localInclude = z.string().or(z.object({ local: z.string() }).transform(({ local }) => local));

/**
 * The stage `.post` exists in every pipeline, no job waits for it, and its jobs alone create no pipeline. So the review joins
 * whichever pipelines there are, and never becomes a merge request's only check. Without other jobs, it needs a real stage.
 *
 * @param root of the repository
 * @param own the file with Quorate's jobs, which is not read
 */
export function placementIn(root: string, own: string): Placement {
  const { keys, isComplete } = withIncludes(root, '.gitlab-ci.yml', new Set([join(root, own)]));
  const jobs = Object.keys(keys)
    .filter((name) => !KEYWORDS.test(name))
    .map((name) => extended(keys, name));
  if (jobs.length === 0 && isComplete) {
    const stages = names.safeParse(keys['stages']).data ?? [];
    return { stage: stages.find((name) => name !== '.pre' && name !== '.post') ?? 'test' };
  }
  const needsTags = extended(keys, 'default').tags === undefined && jobs.every(({ tags }) => tags?.length);
  // The runner of a job that deploys may have access that a branch must not get.
  const candidates = jobs.filter((one) => !('environment' in one)).map(({ tags = [] }) => tags);
  return {
    stage: '.post',
    tags: needsTags ? usualRunner(candidates) : undefined,
    isConditional: jobs.length > 0 && jobs.every((one) => 'rules' in one || 'only' in one || 'except' in one),
  };
}

/** Files of other projects, templates and wildcards are not read. */
function withIncludes(root: string, file: string, seen: Set<string>) {
  const path = join(root, file);
  if (seen.has(path)) return { keys: {}, isComplete: true };
  seen.add(path);
  const own = readCiFile(path);
  const keys: Record<string, unknown> = {};
  let isComplete = file === '.gitlab-ci.yml' || Object.keys(own).length > 0;
  for (const entry of [own['include'] ?? []].flat()) {
    const local = localInclude.safeParse(entry).data;
    const included = local === undefined ? undefined : withIncludes(root, local, seen);
    Object.assign(keys, included?.keys);
    isComplete &&= included?.isComplete ?? false;
  }
  return { keys: Object.assign(keys, own), isComplete };
}

function extended(keys: Readonly<Record<string, unknown>>, name: string, children: readonly string[] = []): Job {
  const own = job.safeParse(keys[name]).data ?? {};
  const parents = [own.extends ?? []].flat().filter((parent) => !children.includes(parent));
  return Object.assign({}, ...parents.map((parent) => extended(keys, parent, [...children, name])), own);
}
