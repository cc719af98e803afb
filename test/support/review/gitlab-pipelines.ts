// Which jobs GitLab puts into a pipeline. It follows doc/ci/jobs/job_rules.md and doc/ci/yaml/workflow.md of GitLab's
// repository, and lib/gitlab/ci/pipeline/chain/populate.rb for the stages .pre and .post.
import { runInNewContext } from 'node:vm';

type Variables = Readonly<Record<string, string>>;

interface Entry {
  readonly stage?: string;
  readonly script?: unknown;
  readonly rules?: readonly { readonly if?: string; readonly when?: string; readonly allow_failure?: boolean }[];
}

function holds(expression: string, variables: Variables): boolean {
  const code = expression
    .replace(/\$(\w+)/g, (_all, name: string) => JSON.stringify(variables[name] ?? null))
    .replace(/(\S+) =~ (\/.*?\/)/g, '$2.test($1)');
  return Boolean(runInNewContext(code));
}

/**
 * The names of the jobs, with `?` after those whose rule lets them fail. No jobs means no pipeline.
 *
 * @throws if a job has a stage that the pipeline does not list
 */
export function pipelineOf(configuration: Readonly<Record<string, unknown>>, variables: Variables): string[] {
  const { stages = ['build', 'test', 'deploy'], workflow } = configuration as { stages?: string[]; workflow?: Entry };
  const jobs = Object.entries(configuration as Record<string, Entry>).filter(([, { script }]) => script);
  for (const [name, { stage = 'test' }] of jobs)
    if (!['.pre', ...stages, '.post'].includes(stage)) throw new Error(`${name}: chosen stage does not exist`);
  const ruleOf = (rules: Entry['rules']) => {
    const rule = rules?.find((one) => one.if === undefined || holds(one.if, variables));
    return rule?.when === 'never' ? undefined : rule;
  };
  if (workflow && !ruleOf(workflow.rules)) return [];
  const withoutRules = workflow ? [{}] : [{ if: "$CI_PIPELINE_SOURCE != 'merge_request_event'" }];
  const added = jobs.flatMap(([name, { stage, rules = withoutRules }]) => {
    const rule = ruleOf(rules);
    return rule ? [{ name: `${name}${rule.allow_failure ? '?' : ''}`, stage }] : [];
  });
  return added.every(({ stage }) => stage === '.pre' || stage === '.post') ? [] : added.map(({ name }) => name);
}
