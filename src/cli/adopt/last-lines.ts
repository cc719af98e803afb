import type { InPlaceRecord, OldInstallation } from '../../cluster/index.js';
import { quotedWord } from '../../lib/index.js';
import { OUTDATED_DATA } from '../../operations/adopt/in-place/old-server.js';
import type { LostServer } from '../../operations/adopt/in-place/servers.js';
import { rootRevocationRecipe } from '../keys/recipes.js';

const distinct = ({ servers }: InPlaceRecord, of: (server: OldInstallation) => string | readonly string[]) => [
  ...new Set(servers.flatMap(of)),
];

/** What is left to the operator after a takeover. */
export function afterTakeover(name: string, record: InPlaceRecord): string[] {
  const units = distinct(record, ({ unit }) => unit).join(', ');
  return [
    `${units} is stopped, and a stand-in has its name. Its package, configuration and data are unchanged.`,
    '\nNow:',
    '  - Switch off what unseals the old process, or monitors it by its unit. Keep certificate renewal and log rotation.',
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
    `Then uninstall its package or binary, unless scripts use its command line, and delete ${distinct(record, ({ configPaths }) => configPaths).join(', ')}. Keep the certificate, key and audit files that the stack names.`,
  ];
}

/** What is left to the operator after a takeover that has lost servers. */
export function afterLoss(name: string, lost: readonly LostServer[]): string[] {
  return lost.map(
    ({ host }) =>
      `\n${host.address} is lost, so the cluster tolerates fewer failures. In the stack, replace it with an empty server that has a certificate, then: npx quorate deploy ${name}`,
  );
}

/** What is left to the operator after the way back. */
export function afterLeaving(name: string, record: InPlaceRecord, lost: readonly LostServer[] = []): string[] {
  return [
    `${distinct(record, ({ unit }) => unit).join(', ')} serves the current data: switch its automation on again.`,
    ...lost.map(({ host }) => `${host.address} is lost, and no longer a member: install a new server, and join it.`),
    `Data from before a takeover is kept in ${distinct(record, ({ raftPath }) => `${raftPath}/${OUTDATED_DATA}-*`).join(', ')}, and can be deleted.`,
    `Remove the empty nodes with \`npx quorate destroy ${name}\`, or take over again with \`npx quorate adopt ${name} --in-place\`.`,
  ];
}
