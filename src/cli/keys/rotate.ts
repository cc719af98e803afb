import type { Command } from 'commander';
import type { CommandIO } from '../../lib/index.js';
import { rotateKeyJob } from '../../operations/keys/rotate.js';
import { type RootTurn, rotateRootJob } from '../../operations/keys/rotate-root.js';
import { exposureDuring } from '../../operations/keys/rotation-end.js';
import { type DayTwoOptions, dayTwoOptions, runDayTwo } from '../day-two.js';
import { environmentCommand } from '../exit.js';
import { personalShare, renderTurn, type ShareInput } from '../unseal/read-share.js';
import { unusedDirectory } from '../unseal/write-shares.js';

/** `quorate keys rotate ENV [--root]` */
export function rotateCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('rotate')
    .description('rotate the encryption key; when somebody has left, add --root')
    .summary('rotate the encryption key, or the root key too')
    .option(
      '--root',
      "also replace the root key and a peer seal's master key; reads one share from standard input",
      false,
    );
  return dayTwoOptions(command).action((name: string, options: { root: boolean; plan: boolean; json: boolean }) =>
    options.root
      ? rotateRoot(io, input, name, options)
      : runDayTwo(io, name, options, {
          kind: 'keys-rotate',
          prepare: () => rotateKeyJob,
          render: ({ term, term_before }) => `encryption key ${term} is now in use; it replaces key ${term_before}`,
        }),
  );
}

function rotateRoot(io: CommandIO, input: ShareInput, name: string, options: DayTwoOptions): Promise<void> {
  let exposure: Error | undefined;
  return runDayTwo<RootTurn>(io, name, options, {
    kind: 'keys-rotate-root',
    prepare: async (environment, spec) => {
      const which = spec.seal.type === 'shamir' ? 'pending' : 'in force';
      return rotateRootJob(await personalShare(environment, spec, input, which));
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
