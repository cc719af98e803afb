import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { expect, onTestFinished, test } from 'vitest';
import { MemberAgents } from '../../../../src/agent/guard/members.js';
import { certificateRequest, ensureKeys } from '../../../../src/agent/keys/keys.js';
import { bundle, FileSigner, WorkingStore } from '../../../../src/custody/index.js';
import { PORTS } from '../../../../src/schema/index.js';
import { home } from '../../../support/agent/directory.js';
import { MemoryStore } from '../../../support/state/memory-store.js';

const DAY_MS = 86_400_000;
const ADDRESS = '127.64.208.12';

const signerAt = (offsetMs: number) =>
  new FileSigner(new WorkingStore(new MemoryStore()), 'test', () => Date.now() + offsetMs);

async function caOf(signer: FileSigner): Promise<string> {
  await signer.prepare();
  return bundle((await signer.authorities()).server);
}

/** Whether the answer of an agent with a certificate of this signer, for this address, counts. */
async function isHeard(signer: FileSigner, address: string, ca: string): Promise<boolean> {
  const files = home();
  ensureKeys(files, 'b-00000000');
  await signer.prepare();
  const identity = { machine_id: 'b-00000000', address, cluster_name: 'test', balancer_address: null, names: [] };
  const { certificate } = await signer.signServer(certificateRequest(files, 'b-00000000'), identity);
  const server = createServer({ key: readFileSync(files.tls.key), cert: certificate }, (_, response) =>
    response.end('{}'),
  );
  await once(server.listen(PORTS.probe, ADDRESS), 'listening');
  onTestFinished(async () => {
    server.closeAllConnections();
    await once(server.close(), 'close');
  });
  return (await new MemberAgents(ca).ask([ADDRESS], 5_000, 'none')).length === 1;
}

const CLOCKS = [0, DAY_MS, -200 * DAY_MS];

test.for(CLOCKS)('a member is heard although the clocks differ by %i ms', async (offset) => {
  const signer = signerAt(offset);
  expect(await isHeard(signer, ADDRESS, await caOf(signer))).toBe(true);
});

test.for(CLOCKS)('a certificate of another CA is not accepted, at a difference of %i ms', async (offset) => {
  expect(await isHeard(signerAt(offset), ADDRESS, await caOf(signerAt(offset)))).toBe(false);
});

test.for(CLOCKS)('nor is that of another member, at %i ms', async (offset) => {
  const signer = signerAt(offset);
  expect(await isHeard(signer, '127.64.208.13', await caOf(signer))).toBe(false);
});
