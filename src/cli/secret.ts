import { Command } from 'commander';
import type { ClusterSpec } from '../cluster/index.js';
import type { Environment } from '../environment/index.js';
import { type CommandIO, processIO } from '../lib/index.js';
import {
  diffSecrets,
  noAccess,
  restoreSecrets,
  type SecretDiff,
  type SecretRestore,
  type Sides,
} from '../operations/secrets/compare.js';
import { withForeignSnapshot } from '../operations/secrets/foreign.js';
import { secretRescueJob } from '../operations/secrets/rescue.js';
import { secretDiffJob, secretRestoreJob } from '../operations/secrets/restore.js';
import { revokeAgainJob } from '../operations/secrets/revoke-again.js';
import { asDayTwo, type DayTwoOptions, dayTwoOptions, runDayTwo } from './day-two.js';
import { environmentCommand } from './exit.js';
import { connector, type OpeningOptions, opening, openingOptions, snapshotPath, tokenOf } from './foreign-snapshot.js';
import { exportedToken } from './login/token-origin.js';
import { ownInput, type ShareInput } from './unseal/read-share.js';

interface Options extends OpeningOptions, DayTwoOptions {
  readonly snapshot: string;
}

/** `quorate secret diff|restore|rescue|revoke-again ENV`. In the first two, ENV may be the URL of any cluster. */
export function secretCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  const foreign = async <R extends object>(
    url: string,
    options: Options,
    use: (sides: Sides) => Promise<R>,
    render: (result: R) => string,
  ) => {
    const cluster = (await connector(io, options, 'QRT-SECRET-ACCESS'))(url);
    if (!tokenOf(io)) throw noAccess('VAULT_TOKEN is empty');
    const source = snapshotPath(io, options.snapshot);
    const result = await opening({ io, input, options, needsShares: true }, (given) =>
      withForeignSnapshot({ ...given, source, cluster }, use),
    ).finally(() => cluster.close());
    io.print(options.json ? JSON.stringify(result, null, 2) : render(result));
  };
  const diff = sub(
    'diff',
    'show which secrets at a path differ from a snapshot, and in which fields; no values',
  ).action((name: string, path: string, options: Options) =>
    isUrl(name)
      ? foreign(name, options, (sides) => diffSecrets(sides, path), renderDiff)
      : runDayTwo(io, name, options, {
          kind: 'secret-diff',
          prepare: async (environment, spec) =>
            secretDiffJob(environment, {
              path,
              snapshot: options.snapshot,
              token: await tokenFor(io, environment, spec),
            }),
          render: renderDiff,
        }),
  );
  const restore = sub('restore', 'restore one secret, or all below a path, from a snapshot; nothing else is touched')
    .option('--overwrite', 'also restore secrets that exist with different content', false)
    .action((name: string, path: string, options: Options & { readonly overwrite: boolean }) =>
      isUrl(name)
        ? foreign(name, options, (sides) => restoreSecrets(sides, path, options.overwrite), renderRestore)
        : runDayTwo(io, name, options, {
            kind: 'secret-restore',
            prepare: async (environment, spec) => {
              const { snapshot, overwrite } = options;
              return secretRestoreJob(environment, {
                path,
                snapshot,
                overwrite,
                token: await tokenFor(io, environment, spec),
              });
            },
            render: renderRestore,
          }),
    );
  const rescue = dayTwoOptions(
    environmentCommand('rescue')
      .description(
        'copy the secrets of a key-value engine to where every node can read them; needs a token with access to them',
      )
      .argument('<engine>', 'path of the engine, for example secret/'),
  ).action((name: string, path: string, options: Pick<Options, 'plan' | 'json'>) =>
    runDayTwo(io, name, options, {
      kind: 'secret-rescue',
      prepare: async (environment, spec) => secretRescueJob(path, await tokenFor(io, environment, spec)),
      render: ({ engine, secrets }) => `every node can read the ${secrets} secrets in ${engine}`,
    }),
  );
  return new Command('secret')
    .addCommand(diff)
    .addCommand(restore)
    .addCommand(rescue)
    .addCommand(revokeAgainCommand(io));
}

function revokeAgainCommand(io: CommandIO): Command {
  const command = environmentCommand('revoke-again')
    .description('revoke the certificates that a restore made valid again; needs a token that may revoke them')
    .requiredOption('--snapshot <id>', 'id of the snapshot that was restored');
  return asDayTwo(io, command, (_name: string, options: Pick<Options, 'plan' | 'json' | 'snapshot'>) => ({
    kind: 'secret-revoke-again',
    prepare: async (environment, spec) =>
      revokeAgainJob(environment, { snapshot: options.snapshot, token: await tokenFor(io, environment, spec) }),
    render: ({ revoked }) => `certificates revoked again: ${revoked.length}`,
  }));
}

async function tokenFor(io: CommandIO, environment: Environment, spec: ClusterSpec): Promise<string | undefined> {
  return (await exportedToken(io, { environment, spec }))?.token;
}

const isUrl = (name: string): boolean => name.includes('://');

function sub(name: string, description: string): Command {
  const command = new Command(name)
    .description(description)
    .argument('<environment>', 'environment, for example lab; or the URL of any cluster, which needs no project')
    .argument('<path>', 'the path that clients use, for example secret/app/db; secret/app/ is everything below it')
    .option('--snapshot <id>', 'id of the snapshot; with a URL, a file, directory or bucket', 'latest')
    .hook('preAction', () => {
      const misuse = misuseOf(command.args[0] ?? '', command.opts<Options>());
      if (misuse) command.error(`error: ${misuse}`);
    });
  return dayTwoOptions(openingOptions(command, 'with a URL'));
}

function misuseOf(name: string, { snapshot, plan, config, credentials, shares, program, caFile, allowHttp }: Options) {
  if (!isUrl(name)) {
    const isForeign = (config ?? credentials ?? shares ?? program ?? caFile ?? allowHttp) !== undefined;
    return isForeign && 'an environment knows its seal, binaries and CA; these options need the URL of a cluster';
  }
  if (snapshot === 'latest') return "with a URL, specify a file, directory or bucket with '--snapshot'";
  return plan && "with a URL there is no '--plan'; `quorate secret diff` shows what a restore would change";
}

const SIGNS = { missing: '-', changed: '~', added: '+', unknown: '?', same: ' ' } as const;
const NOT_COMPARED = 'passwords and keys were not compared, and may differ: the engine never returns them';

function renderDiff({ snapshot, taken, secrets, complete }: SecretDiff): string {
  const lines = secrets
    .filter(({ state }) => state !== 'same')
    .map(({ path, state, keys }) => `${SIGNS[state]} ${path}${state === 'changed' ? `: ${keys.join(', ')}` : ''}`);
  const same = secrets.length - lines.length;
  const head = `since snapshot ${snapshot} of ${taken} (- missing, ~ changed, + added${complete ? '' : ', ? not fully readable'}):`;
  return [
    ...(lines.length > 0 ? [head, ...lines] : []),
    `${same} as in snapshot ${snapshot}`,
    ...(complete ? [] : [NOT_COMPARED]),
  ].join('\n');
}

function renderRestore({ snapshot, restored, enabled, refused, lost, complete }: SecretRestore): string {
  const lines = [
    ...(enabled === null ? [] : [`${enabled} was disabled and is enabled again`]),
    ...(restored.length > 0 ? [`restored from snapshot ${snapshot}:`, ...restored.map((path) => `  ${path}`)] : []),
    ...(refused.length > 0 ? ['not restored:', ...refused.map(({ path, reason }) => `  ${path}: ${reason}`)] : []),
    ...(lost === null ? [] : [`no snapshot can restore these: ${lost}`]),
  ];
  if (!complete && lost === null)
    return [...(lines.length > 0 ? lines : ['nothing was restored']), NOT_COMPARED].join('\n');
  return lines.length > 0 ? lines.join('\n') : `nothing to restore: everything matches snapshot ${snapshot}`;
}
