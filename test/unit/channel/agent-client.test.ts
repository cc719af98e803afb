import { describe, expect, it } from 'vitest';
import type { AgentReply, AgentRequest } from '../../../src/channel/channel.js';
import { AgentClient, AgentUnreachable } from '../../../src/channel/index.js';
import { QuorateError } from '../../../src/schema/index.js';

/** A client whose agent gives this answer; `asked` lists the requests. */
function client(reply: AgentReply | Error, slowness?: number) {
  const asked: AgentRequest[] = [];
  const agent = new AgentClient(
    {
      request: async (request) => {
        asked.push(request);
        if (reply instanceof Error) throw reply;
        return reply;
      },
    },
    slowness,
  );
  return { agent, asked };
}

const failure = async (work: Promise<unknown>): Promise<unknown> => work.then(() => undefined).catch((error) => error);

describe('an agent client', () => {
  it('throws an agent’s refusal as the error that the agent threw', async () => {
    const body = { code: 'QRT-INIT-LOST', message: 'nobody has the keys', cure: 'Replace the machine.' };
    const error = await failure(client({ status: 409, body }).agent.open());
    expect(error).toBeInstanceOf(QuorateError);
    expect(error).toMatchObject({ code: body.code, message: body.message, fix: body.cure });
  });

  it.each([undefined, 'garbage', { code: 'OTHER', message: 'm', cure: 'c' }, { message: 'no verb' }])(
    'names command and status when the refusal is in an unknown form: %j',
    async (body) => {
      const error = await failure(client({ status: 404, body }).agent.join({ leader: LEADER, non_voter: false }));
      expect(error).toMatchObject({ code: 'QRT-AGENT', message: 'the agent answered POST /v1/join with HTTP 404' });
    },
  );

  it('passes on the error when no answer comes', async () => {
    await expect(client(new AgentUnreachable('refused')).agent.status()).rejects.toThrow(AgentUnreachable);
  });

  it('waits longer for the agents of a slow cluster, unless the caller sets a limit', async () => {
    const { agent, asked } = client(new AgentUnreachable('late'), 3);
    await Promise.allSettled([agent.status(), agent.snapshotList(), agent.status({ timeoutMs: 100 })]);
    expect(asked.map(({ timeoutMs }) => timeoutMs)).toEqual([15_000, 15_000, 100]);
  });

  it('refuses an answer of another shape', async () => {
    await expect(client({ status: 200, body: { identity: {} } }).agent.status()).rejects.toThrow();
    await expect(client({ status: 200, body: { token: 7 } }).agent.transitToken('a-1a2b3c4d')).rejects.toThrow();
  });

  it('names exactly one operation to be forgotten, whatever characters are in its name', async () => {
    const { agent, asked } = client({ status: 204, body: undefined });
    await agent.forgetInitialization('init & more');
    expect(asked).toEqual([{ method: 'DELETE', path: '/v1/init?operation=init%20%26%20more', timeoutMs: 5_000 }]);
  });

  it('waits for commands that restart the engine longer than the engine takes to stop', async () => {
    const { agent, asked } = client({ status: 204, body: undefined });
    await agent.open();
    await agent.restart();
    await agent.wipe();
    await agent.leave();
    for (const { timeoutMs } of asked) expect(timeoutMs).toBeGreaterThan(15_000);
  });
});

const LEADER = { id: 'a-1a2b3c4d', address: '127.64.204.1' };
