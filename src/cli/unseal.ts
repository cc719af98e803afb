import type { Command } from 'commander';
import { SealedStore } from '../custody/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import { deployCommand, hasPeerSeal, type Paint, paintFor, plain, QuorateError } from '../schema/index.js';
import { deployed } from './day-two.js';
import { EXIT, environmentCommand, runCommand, withExitCodes } from './exit.js';
import { giveEach, giveShare, isBetweenSeals, type ShareOutcome, sealedNodes } from './unseal/give-share.js';
import { keptShares, ownShares, takesShares } from './unseal/own-shares.js';
import { type UnsealOptions, unsealPeers } from './unseal/peer-key.js';
import { eachShare, ownInput, type ShareInput } from './unseal/read-share.js';

const MORE_NEEDED = 2;

/** `quorate unseal ENV`: gives key shares from standard input to every sealed node, or a peer seal its key. */
export function unsealCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const command: Command = environmentCommand('unseal')
    .description('unseal every sealed node with your key shares; with a peer seal, give the nodes its key')
    .option('--node <id>', 'only to this node')
    .option(
      '--shares',
      "reconstruct the key of a peer seal from its holders' shares, one per line, and not from the store",
      false,
    )
    .addHelpText(
      'after',
      '\nUnless a private key on this workstation decrypts a share, a terminal asks for one, and does not show it. A pipe may have several, one per line: gpg --decrypt share.asc | quorate unseal prod',
    )
    .action((name: string, options: UnsealOptions) =>
      runCommand(io, EXIT.failed, async () => {
        const { environment, spec } = await deployed(io.cwd, name);
        if (options.shares && !hasPeerSeal(spec)) throw noPeerSeal(name, spec.seal.type);
        if (hasPeerSeal(spec)) {
          const code = await unsealPeers(io, source, { environment, spec }, options);
          // On the way from or to Shamir, nodes also wait for the shares of that seal.
          if (code !== EXIT.done || options.shares || !(await isBetweenSeals(environment, spec))) return code;
        }
        const sealed = await sealedNodes(environment, spec, options.node);
        if (sealed.length === 0) {
          io.note(`${name}: no node is sealed`);
          return EXIT.done;
        }
        const own = await ownShares(source, { environment, spec }, keptShares({ environment, spec }));
        // Until a rekey, the threshold in force may differ from the stack's.
        const inForce = (await new SealedStore(environment.store, spec.name).read()) ?? spec.custody;
        const paint = paintFor(io.interactive, io.env);
        const outcomes = await giveEach(sealed, own.length > 0 ? own : eachShare(input), async (nodes, share) => {
          const effects = await giveShare(environment, nodes, share, inForce);
          for (const outcome of effects) io.print(renderShare(outcome, paint));
          return effects;
        });
        const code = exitOf(outcomes);
        if (code === EXIT.done) io.note(`continue a held deploy with: ${deployCommand(name)}`);
        return code;
      }),
    );
  const source = takesShares(io, command, input);
  return withExitCodes(command, {
    0: 'no node is sealed any more',
    1: 'wrong share, or failed',
    2: 'more shares are needed',
  });
}

function noPeerSeal(environment: string, seal: string): QuorateError {
  return new QuorateError(
    'QRT-SEAL',
    `--shares is for a peer seal, and the seal of ${environment} is ${seal}`,
    'Run the command without it.',
  );
}

/** The exit code of the worst outcome. */
export function exitOf(outcomes: readonly ShareOutcome[]): number {
  if (outcomes.some(({ state }) => state === 'wrong' || state === 'unreachable')) return EXIT.failed;
  return outcomes.every(({ state }) => state === 'unsealed') ? EXIT.done : MORE_NEEDED;
}

/** One line per node: the effect of the share. */
export function renderShare({ node, state, progress, threshold, reason }: ShareOutcome, paint: Paint = plain): string {
  switch (state) {
    case 'unsealed':
      return `${node} ${paint('green', 'unsealed')}`;
    case 'needs-more':
      return `${node} ${progress}/${threshold} shares${reason === null ? '' : `: ${reason}`}`;
    case 'repeated':
      return `${node} ${progress}/${threshold} shares: this share was already entered`;
    case 'wrong':
      return `${node} ${paint('red', 'QRT-WRONG-SHARE')} ${reason}. At least one share is wrong or belongs to another cluster: give all of them again.`;
    case 'unreachable':
      return `${node} ${paint('red', 'QRT-UNREACHABLE')} ${reason}`;
  }
}
