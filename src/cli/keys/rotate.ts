import type { Command } from 'commander';
import type { CommandIO } from '../../lib/index.js';
import { rotateKeyJob } from '../../operations/keys/rotate.js';
import { type RootTurn, rotateRootJob } from '../../operations/keys/rotate-root.js';
import { exposureDuring } from '../../operations/keys/rotation-end.js';
import { type DayTwoOptions, dayTwoOptions, runDayTwo } from '../day-two.js';
import { environmentCommand } from '../exit.js';
import { personalShares, type ShareSource, takesShares } from '../unseal/own-shares.js';
import { renderTurn, type ShareInput } from '../unseal/read-share.js';
import { unusedDirectory } from '../unseal/write-shares.js';

/** `quorate keys rotate ENV [--root]` */
export function rotateCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('rotate')
    .description('rotate the encryption key; when somebody has left, add --root')
    .summary('rotate the encryption key, or the root key too')
    .option('--root', "also replace the root key and a peer seal's master key; takes your share", false);
  const source = takesShares(io, command, input);
  return dayTwoOptions(command).action((name: string, options: { root: boolean; plan: boolean; json: boolean }) =>
    options.root
      ? rotateRoot(io, source, name, options)
      : runDayTwo(io, name, options, {
          kind: 'keys-rotate',
          prepare: () => rotateKeyJob,
          render: ({ term, term_before }) => `encryption key ${term} is now in use; it replaces key ${term_before}`,
        }),
  );
}

function rotateRoot(io: CommandIO, source: ShareSource, name: string, options: DayTwoOptions): Promise<void> {
  let exposure: Error | undefined;
  return runDayTwo<RootTurn>(io, name, options, {
    kind: 'keys-rotate-root',
    prepare: async (environment, spec) => {
      const which = spec.seal.type === 'shamir' ? 'pending' : 'in force';
      return rotateRootJob(await personalShares(source, { environment, spec }, which));
    },
    onResult: async ({ rotated }) => {
      if (rotated) exposure = exposureDuring(rotated, `quorate keys rotate ${name} --root`);
    },
    render: (turn) => renderRoot(io, name, turn),
    failure: () => exposure,
  });
}

function renderRoot({ cwd }: CommandIO, name: string, { rotated, ...turn }: RootTurn): string {
  if (rotated === null) return renderTurn(turn);
  const { seal, term, snapshot } = rotated;
  const lines = [
    `a new root key and encryption key ${term} are in use; ${snapshot} is the first snapshot that needs them`,
    seal === 'peers' &&
      `Hand out the new seal shares now: \`quorate keys export ${name} --to ${unusedDirectory(cwd, 'rotated-shares')}\`. Without the store, only they open new snapshots. Keep the old files for older snapshots.`,
    seal !== 'peers' &&
      seal !== 'shamir' &&
      `The ${seal} key was not changed: whoever can use it opens every snapshot.`,
    seal === 'shamir'
      ? 'The new shares are in use.'
      : `Old snapshots contain the recovery key. Replace it next: \`quorate keys rekey ${name}\`.`,
  ];
  return lines.filter(Boolean).join('\n');
}
