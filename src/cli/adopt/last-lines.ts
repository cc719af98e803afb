import type { InPlaceRecord, OldInstallation } from '../../cluster/index.js';
import { quotedWord } from '../../lib/index.js';
import { OUTDATED_DATA } from '../../operations/adopt/in-place/old-server.js';
import { rootRevocationRecipe } from '../keys/recipes.js';

const distinct = ({ servers }: InPlaceRecord, of: (server: OldInstallation) => string | readonly string[]) => [
  ...new Set(servers.flatMap(of)),
];

/** What is left to the operator after a takeover. */
export function afterTakeover(name: string, record: InPlaceRecord): string[] {
  const units = distinct(record, ({ unit }) => unit).join(', ');
  return [
    `${units} is stopped and masked. Its package, configuration and data are unchanged.`,
    '\nNow:',
    `  - Switch off what installs, starts, unseals or monitors ${units}: Ansible, Puppet, cron jobs, package upgrades.`,
    `  - Keep certificate renewal and log rotation, but remove their reload of ${units}, which now fails.`,
    `  - ${rootRevocationRecipe()}`,
    `  - Your shares stay valid. To issue new ones to the stack's holders: npx quorate keys rekey ${name}`,
    `  - See what to back up: npx quorate doctor ${name}`,
    `\nTo go back, until version or seal change: npx quorate adopt ${name} --leave`,
    'When you no longer need that, delete the old data on each server. It holds your secrets as of today:',
    ...distinct(
      record,
      ({ raftPath }) =>
        `  sudo sh -c ${quotedWord(`cd "$0" && rm -rf vault.db raft ${OUTDATED_DATA}-*`)} ${quotedWord(raftPath)}`,
    ),
    `Then uninstall its package or binary, and delete ${distinct(record, ({ configPaths }) => configPaths).join(', ')}. Keep the certificate, key and audit files that the stack names.`,
  ];
}

/** What is left to the operator after the way back. */
export function afterLeaving(name: string, record: InPlaceRecord): string[] {
  return [
    `${distinct(record, ({ unit }) => unit).join(', ')} serves the current data: switch its automation on again.`,
    `Data from before a takeover is kept in ${distinct(record, ({ raftPath }) => `${raftPath}/${OUTDATED_DATA}-*`).join(', ')}, and can be deleted.`,
    `Remove the empty nodes with \`npx quorate destroy ${name}\`, or take over again with \`npx quorate adopt ${name} --in-place\`.`,
  ];
}
