import { newSshKeyPair } from '../../channel/index.js';
import { CURRENT, type Environment, operatorKey, sshKeyPair } from '../../environment/index.js';
import { QuorateError, reasonOf } from '../../schema/index.js';
import type { Preparation } from '../job/job.js';

/** The new key, stored while a rotation is in progress. */
const NEXT = 'ssh/operator-next';

/**
 * Replaces the operator's SSH key on every machine. Every machine accepts both keys before the new one is used, and the
 * old one is removed in sessions of the new one: nobody is locked out, and the next run finishes an interrupted one.
 * Nothing restarts.
 *
 * @throws QuorateError `QRT-OPERATOR-KEY` when a machine does not answer. In the first step, the old key stays in use.
 */
export function operatorKeyJob(
  environment: Environment,
): Preparation<{ readonly public_key: string; readonly machines: readonly string[] }> {
  return async () => {
    const { working } = environment;
    const machines = (await (await environment.platformClient()).machines()).map(({ id }) => id);
    const next = () => working.ensure(NEXT, sshKeyPair, () => newSshKeyPair('quorate'));
    return {
      steps: [
        {
          step: { type: 'let-operator-key-in', machines: machines.length },
          reason: 'every machine accepts both keys before the new one is used, so that nobody is locked out',
          run: async ({ signal }) => {
            const [old, fresh] = [await operatorKey(working), await next()];
            if (old.publicKey === fresh.publicKey) return;
            await admitOn(environment, machines, [old.publicKey, fresh.publicKey], signal);
            signal.throwIfAborted();
            await working.write(CURRENT, fresh);
          },
        },
        {
          step: { type: 'take-operator-key-away' },
          reason: 'this uses the new key; nothing restarts',
          run: async ({ signal }) => await admitOn(environment, machines, [(await next()).publicKey], signal),
        },
      ],
      conclude: async () => {
        await working.delete(NEXT);
        await working.forgetEarlier(CURRENT);
        return { public_key: (await operatorKey(working)).publicKey, machines };
      },
    };
  };
}

async function admitOn(environment: Environment, machines: readonly string[], keys: string[], signal: AbortSignal) {
  for (const id of machines) {
    signal.throwIfAborted();
    const agent = await environment.agent(id);
    await agent.admitOperators(keys).catch((error: unknown) => {
      throw new QuorateError(
        'QRT-OPERATOR-KEY',
        `${id} did not receive the operators' keys: ${reasonOf(error)}`,
        'Nobody is locked out: every machine accepts its previous key, or both. Bring the machine back (`quorate status`), then run the command again.',
        { cause: error },
      );
    });
  }
}
