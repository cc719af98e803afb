import { afterAll, expect, test } from 'vitest';
import type { Review } from '../../../src/review/index.js';
import type { Finding } from '../../../src/review/model.js';
import { EVERYTHING } from '../../support/everything.js';
import { PullRequests, visibleLines } from '../../support/review/pull-requests.js';
import { NEW, OLD, type Scenario } from './scenario.js';

const STACK = 'stacks/prod.ts';

/** Reviews by the generated workflow, which has no credential and no route to the servers. */
export function pullRequests(scenario: Scenario): void {
  let forge: PullRequests;
  afterAll(() => forge?.stop());

  async function reviewed(decision: string, title: string, ...edit: Parameters<PullRequests['review']>) {
    forge ??= await PullRequests.of(scenario.team.lab.dir);
    const result = await forge.review(...edit);
    const { review, report, comment, hasFailed } = result;
    expect([review.decision, hasFailed], report).toEqual([decision, decision !== 'changes']);
    for (const lines of [report.split('\n'), visibleLines(comment)]) {
      const text = lines.join('\n').replaceAll('\\', '');
      expect.soft(lines.length, text).toBeLessThanOrEqual(30);
      expect(text).toContain(title);
      expect(text).toMatch(/^Assumes that .* is deployed and healthy\.$/m);
    }
    return result;
  }

  const addBob = ['stacks/administrators/prod.txt', 'alice', 'alice\nbob'] as const;
  let open: readonly Finding[] = [];
  const openIn = ({ findings }: Review) => findings.filter((one) => one.severity !== 'note' && !one.acknowledged);

  test('a pull request that adds an administrator needs approval', async () => {
    open = openIn((await reviewed('approval', 'administrator bob added', ...addBob)).review);
  });

  test('it cannot acknowledge its own findings', async () => {
    const expires = new Date(Date.now() + 86_400_000).toISOString().slice(0, 10);
    const acknowledgements = open.map(({ code, address, project }) => ({
      code,
      address: address ?? undefined,
      environment: project ?? 'prod',
      reason: 'approved by its own author',
      expires,
    }));
    const file = { 'review-acknowledgements.json': JSON.stringify({ acknowledgements }) };
    const { review, comment } = await forge.review(...addBob, file);
    expect(review.decision).toBe('approval');
    expect(openIn(review)).toEqual(expect.arrayContaining([...open]));
    expect(comment).toContain('acknowledgement added');
  });

  if (EVERYTHING)
    test('one that removes the backup needs approval', () =>
      reviewed('approval', 'new snapshots are lost with the nodes', STACK, /^ *backupServer: \{.*?\},$/ms, ''));

  if (EVERYTHING)
    test('a downgrade is blocked', () => reviewed('blocked', 'QRT-DOWNGRADE', STACK, `'${OLD}'`, "'2.6.2'"));

  test('a patch upgrade needs no approval, and says that no server may fail for some seconds', async () => {
    const title = `prod: openbao ${OLD} → ${NEW}, blue/green`;
    const { report, file } = await reviewed('changes', title, STACK, `'${OLD}'`, `'${NEW}'`);
    scenario.approvedUpgrade = file;
    expect(report).toMatch(/QRV-QUORUM-BRIEF .*for some seconds, no server may fail\n +With five nodes/);
    expect(report).toMatch(/writes pause for 1 to 2 s, or longer under load$/m);
  });
}
