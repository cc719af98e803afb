import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { isResourceChange, resourceChange } from '../../../../src/review/plan/format.js';
import { parsePlan } from '../../../../src/review/plan/parse.js';
import { reviewPlan } from '../../../../src/review/review.js';
import { QuorateError } from '../../../../src/schema/index.js';
import { REAL_PLANS, realPlan, realPlanText } from '../../../support/review/plans.js';
import { runs } from '../../../support/review/runs.js';
import { resource } from '../fuzz/arbitrary-plan.js';

function refusal(text: string): QuorateError {
  try {
    parsePlan(text);
  } catch (error) {
    if (error instanceof QuorateError) return error;
    throw error;
  }
  throw new Error('expected the plan to be refused');
}

describe('reading a plan', () => {
  it('reads what Terraform writes', () => {
    expect(parsePlan(realPlanText('update')).resource_changes?.[0]?.change.actions).toEqual(['update']);
  });

  it('ignores fields that it does not know, in every minor version of the format', () => {
    const plan = {
      ...(JSON.parse(realPlanText('update')) as object),
      format_version: '1.99',
      invented: { later: true },
    };
    expect(parsePlan(JSON.stringify(plan)).resource_changes).toHaveLength(1);
  });

  it('reads a file that begins with a byte order mark', () => {
    expect(parsePlan(`\uFEFF${realPlanText('no-op')}`).format_version).toBe('1.2');
  });

  it('reads plans of Terraform 0.12 to 1.0, and says what they leave out', () => {
    const change = {
      actions: ['create'],
      before: null,
      after: { password: 'kanarie-old', size: 1 },
      after_unknown: {},
    };
    const plan = {
      format_version: '0.1',
      terraform_version: '0.13.5',
      resource_changes: [{ address: 'a.b', type: 'a', change }],
    };
    const review = reviewPlan(parsePlan(JSON.stringify(plan)));
    expect(review).toMatchObject({ decision: 'changes', counts: { create: 1 } });
    expect(review.findings.map(({ code, detail }) => `${code} ${detail}`).join()).toMatch(
      /^QRV-PLAN-OLD which values are sensitive/,
    );
    expect(JSON.stringify(review)).not.toContain('kanarie');
  });

  it('shows the moves of a plan made with -refresh-only', () => {
    const moved = { actions: ['no-op'], before: { id: '1' }, after: { id: '1' } };
    const drift = [{ address: 'a.new', previous_address: 'a.old', type: 'a', change: moved }];
    const review = reviewPlan(
      parsePlan(JSON.stringify({ format_version: '1.2', applyable: false, resource_drift: drift })),
    );
    expect(review).toMatchObject({ exit_code: 0, headline: '1 moved', drift: [{ previous_address: 'a.old' }] });
  });

  it('refuses an unknown major version, and names it', () => {
    const error = refusal(JSON.stringify({ format_version: '2.0', resource_changes: [] }));
    expect(error.code).toBe('QRT-REVIEW-VERSION');
    expect(error.message).toContain('2.0');
  });

  it('recognises a truncated plan, wherever it is cut off', () => {
    const text = realPlanText('update').trim();
    for (let share = 0.02; share < 1; share += 0.05) {
      const error = refusal(text.slice(0, Math.floor(text.length * share)));
      expect(error.code, `cut at ${share}`).toBe('QRT-REVIEW-TRUNCATED');
    }
  });

  it.each([
    ['nothing', '', 'empty'],
    ['a list', '[]', 'a list'],
    ['JSON of something else', '{"a":1}', 'format_version'],
    ['a report for people', 'Terraform will perform the following actions:', 'not JSON'],
    ['the log of plan -json', '{"@level":"info"}\n{"@level":"info"}', 'log'],
    ['a state', '{"format_version":"1.0","values":{"root_module":{}}}', 'state'],
    [
      'a change without address',
      '{"format_version":"1.2","resource_changes":[{"type":"a"}]}',
      'resource_changes.0.address',
    ],
  ])('refuses %s and says what it is', (_name, text, word) => {
    const error = refusal(text);
    expect(error.code).toBe('QRT-REVIEW-NOT-A-PLAN');
    expect(error.message).toContain(word);
    expect(error.fix).not.toBe('');
  });

  it('never quotes the text around a syntax error, which may be a secret', () => {
    expect(refusal('{"password": "canary-syntax" oops }, more text that goes on and on').toString()).not.toContain(
      'canary',
    );
  });

  it('refuses nesting that would overflow the stack', () => {
    const deep = `{"format_version":"1.2","resource_changes":[],"prior_state":${'['.repeat(50_000)}${']'.repeat(50_000)}}`;
    expect(refusal(deep).code).toBe('QRT-REVIEW-TOO-DEEP');
  });

  it('takes no change past the schema that the schema refuses', () => {
    const broken = fc.tuple(resource, fc.constantFrom(...Object.keys(resourceChange.shape)), fc.jsonValue());
    const brokenInside = fc.tuple(resource, fc.constantFrom('actions', 'replace_paths', 'importing'), fc.jsonValue());
    const changes = fc.oneof(
      fc.jsonValue(),
      broken.map(([whole, name, value]) => ({ ...whole, [name]: value })),
      brokenInside.map(([whole, name, value]) => ({ ...whole, change: { ...whole.change, [name]: value } })),
    );
    fc.assert(
      fc.property(changes, (one) => !isResourceChange(one) || resourceChange.safeParse(one).success),
      runs(500),
    );
  });

  it('does not need the schema for what Terraform writes, except for imports', () => {
    const changes = REAL_PLANS.flatMap((name) => realPlan(name).resource_changes ?? []);
    const others = changes.filter(({ change }) => !change.importing);
    expect(others.length).toBeGreaterThan(50);
    expect(others.every((one) => isResourceChange(one))).toBe(true);
  });
});

it('takes an ephemeral resource, as OpenTofu 1.11 lists it, for no change', () => {
  const opened = {
    address: 'ephemeral.vault_kv_secret_v2.a',
    mode: 'ephemeral',
    type: 'vault_kv_secret_v2',
    name: 'a',
    change: { actions: ['open'], before: null, after: null, after_unknown: {}, after_sensitive: false },
  };
  const plan = parsePlan(JSON.stringify({ format_version: '1.2', resource_changes: [opened] }));
  expect(reviewPlan(plan).decision).toBe('nothing');
});
