import { expect, test } from 'vitest';
import type { AgentReply, AgentRequest } from '../../../../src/channel/channel.js';
import { AgentClient } from '../../../../src/channel/index.js';
import { ceremonyEngine } from '../../../../src/cluster/keys/ceremony.js';
import { EngineError } from '../../../../src/engine/index.js';
import type { EngineRelease } from '../../../../src/schema/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { context } from '../steps/support/context.js';

const [LEADER = ''] = THREE;
const OPENBAO: EngineRelease = { name: 'openbao', version: '2.7.3' };
const ATTEMPT = { started: false, nonce: '', progress: 0, required: 2, complete: false };

/** The connection to the leader's engine if its agent answers like this; `asked` has the requests to the agent. */
async function wayTo(engine: EngineRelease, answer: (request: AgentRequest) => AgentReply) {
  const asked: AgentRequest[] = [];
  const request = async (one: AgentRequest) => {
    asked.push(one);
    return answer(one);
  };
  const port = { itself: true };
  const { access } = context({ agents: { [LEADER]: new AgentClient({ request }) }, engines: { [LEADER]: port } });
  return { asked, port, ...(await ceremonyEngine({ access, spec: { ...spec(THREE), engine } }, LEADER)) };
}

test('with an engine that cannot be closed, shares go to its port with a warning, and its agent is not asked', async () => {
  const { engine, port, caution, asked } = await wayTo({ name: 'vault', version: '1.21.1' }, () => ({
    status: 500,
    body: {},
  }));
  expect(engine).toBe(port);
  expect(caution).toContain(`whoever reaches port 8200 of ${LEADER} can cancel this (vault 1.21.1 cannot close it)`);
  expect(asked).toEqual([]);
});

test('the agent passes requests on and returns the engine’s own answers, refusals included', async () => {
  const { engine, caution, asked } = await wayTo(OPENBAO, ({ method }) =>
    method === 'POST'
      ? { status: 200, body: { status: 200, text: JSON.stringify(ATTEMPT) } }
      : { status: 404, body: {} },
  );
  expect(caution).toBe('');
  expect(await engine.generateRoot().status()).toMatchObject({ required: 2 });
  await engine.rekey('recovery').cancel('nonce');
  expect(asked.at(-1)?.body).toEqual({
    method: 'DELETE',
    path: 'sys/rekey-recovery-key/init',
    body: { nonce: 'nonce' },
  });
  const refusing = await wayTo(OPENBAO, () => ({
    status: 200,
    body: { status: 400, text: '{"errors":["invalid nonce"]}' },
  }));
  const refused = await refusing.engine
    .generateRoot()
    .update('share', 'other')
    .catch((error: unknown) => error);
  expect(refused).toBeInstanceOf(EngineError);
  expect(refused).toMatchObject({ status: 400, errors: ['invalid nonce'] });
});

test('shares go through the agent with a warning where standbys pass ceremonies of strangers on', async () => {
  const { caution } = await wayTo({ name: 'openbao', version: '2.7.2' }, () => ({
    status: 200,
    body: { status: 200, text: JSON.stringify(ATTEMPT) },
  }));
  expect(caution).toContain(
    'port 8200 of a standby can cancel this (standbys of openbao 2.7.2 pass it on; upgrade to 2.7.3',
  );
});
