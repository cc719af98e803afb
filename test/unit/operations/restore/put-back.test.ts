import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import type { Readable } from 'node:stream';
import { afterAll, expect, test } from 'vitest';
import { putBack } from '../../../../src/cluster/restore/restore-snapshot.js';
import type { StepContext } from '../../../../src/cluster/steps/context.js';
import { EngineError, EngineUnreachable } from '../../../../src/engine/index.js';
import { THREE } from '../../../support/cluster/spec/example.js';
import { ORIGIN } from '../../../support/snapshots/kept.js';
import { context } from '../../cluster/steps/support/context.js';

const [LEADER = ''] = THREE;
const MANIFEST = { ...ORIGIN, id: 'one' } as Parameters<typeof putBack>[2];
const dir = mkdtempSync(path.join(tmpdir(), 'put-back-'));
writeFileSync(path.join(dir, 'one.snap'), 'an archive');
afterAll(() => rmSync(dir, { recursive: true }));

const LOOKUP = 'auth/token/lookup-self';

type Answer = 'known' | 'forgotten' | 'silent';

/** An engine that accepts every snapshot and then gives these answers, one after the other; it repeats the last one. */
function engineThat(...answers: readonly Answer[]) {
  const restarted: string[] = [];
  let asked = 0;
  const lookupSelf = async () => {
    const answer = answers[Math.min(asked, answers.length - 1)];
    asked += 1;
    if (answer === 'forgotten') throw new EngineError('GET', LOOKUP, 403, ['permission denied']);
    if (answer === 'silent')
      throw new EngineUnreachable(LEADER, 'GET', LOOKUP, 'timeout', true, 'no answer within 1000 ms');
    return {};
  };
  const engine = { raft: { snapshotRestore: async () => undefined }, token: { lookupSelf } };
  const ctx = context({
    engines: { [LEADER]: engine },
    agents: { [LEADER]: { restart: async () => restarted.push(LEADER) } },
  });
  const snapshots = { archiveOf: (id: string) => path.join(dir, `${id}.snap`) };
  const logins = { ...ctx.access.logins, forget: () => undefined };
  return { ctx: { ...ctx, access: { ...ctx.access, snapshots, logins } } as unknown as StepContext, restarted };
}

test('an engine that hangs after it accepted a snapshot is restarted, and the restore says so', async () => {
  const { ctx, restarted } = engineThat('known', 'silent');
  await expect(putBack(ctx, LEADER, MANIFEST, { force: false, hungMs: 250 })).rejects.toMatchObject({
    code: 'QRT-NOT-REACHED',
    message: expect.stringContaining(`${LEADER} accepted the snapshot and then did not answer for 0.25 s`),
    fix: expect.stringContaining('Run the restore again'),
  });
  expect(restarted).toEqual([LEADER]);
});

test('an engine that is silent for a while and answers again is not restarted', async () => {
  const { ctx, restarted } = engineThat('known', 'silent', 'silent', 'known', 'silent', 'silent', 'forgotten');
  await putBack(ctx, LEADER, MANIFEST, { force: false, hungMs: 10_000 });
  expect(restarted).toEqual([]);
});

test('an upload that the engine stops reading is given up, and the error does not say that it was accepted', async () => {
  const { ctx, restarted } = engineThat('known');
  const hangs = async (archive: Readable, _: object, { signal }: { readonly signal: AbortSignal }) => {
    await once(archive, 'readable');
    await once(signal, 'abort');
    throw signal.reason;
  };
  const engine = await ctx.access.logins.as('restore', (await ctx.access.platform.machines())[0]?.address ?? '');
  Object.assign(engine.raft, { snapshotRestore: hangs });
  await expect(putBack(ctx, LEADER, MANIFEST, { force: false, hungMs: 100 })).rejects.toMatchObject({
    code: 'QRT-NOT-REACHED',
    message: expect.stringContaining('upload of snapshot one stalled, and the engine did not answer for 0.1 s'),
  });
  expect(restarted).toEqual([]);
});
