import { Command } from 'commander';
import { processShell, type Shell } from '../lib/index.js';
import { secretRescueJob } from '../operations/secrets/rescue.js';
import { type SecretDiff, type SecretRestore, secretDiffJob, secretRestoreJob } from '../operations/secrets/restore.js';
import { dayTwoOptions, runDayTwo } from './day-two.js';

interface Options {
  readonly snapshot: string;
  readonly plan: boolean;
  readonly json: boolean;
}

/** `quorate secret diff|restore|rescue ENV PATH` */
export function secretCommand(shell: Shell = processShell): Command {
  const order = (path: string, { snapshot }: Options) => ({
    path,
    snapshot,
    token: tokenOf(shell),
  });
  const diff = sub(
    'diff',
    'show which secrets at a path differ from a snapshot, and in which fields; no values',
  ).action((name: string, path: string, options: Options) =>
    runDayTwo(shell, name, options, {
      kind: 'secret-diff',
      prepare: (environment) => secretDiffJob(environment, order(path, options)),
      render: renderDiff,
    }),
  );
  const restore = sub('restore', 'restore one secret, or all below a path, from a snapshot; nothing else is touched')
    .option('--overwrite', 'also restore secrets that exist with different content', false)
    .action((name: string, path: string, options: Options & { readonly overwrite: boolean }) =>
      runDayTwo(shell, name, options, {
        kind: 'secret-restore',
        prepare: (environment) =>
          secretRestoreJob(environment, { ...order(path, options), overwrite: options.overwrite }),
        render: renderRestore,
      }),
    );
  const rescue = dayTwoOptions(
    new Command('rescue')
      .description(
        'copy the secrets of a key-value engine to where every node can read them; needs a token with access to them',
      )
      .argument('<environment>', 'environment, for example lab')
      .argument('<engine>', 'path of the engine, for example secret/'),
  ).action((name: string, path: string, options: Pick<Options, 'plan' | 'json'>) =>
    runDayTwo(shell, name, options, {
      kind: 'secret-rescue',
      prepare: () => secretRescueJob(path, tokenOf(shell)),
      render: ({ engine, secrets }) => `every node can read the ${secrets} secrets in ${engine}`,
    }),
  );
  return new Command('secret').addCommand(diff).addCommand(restore).addCommand(rescue);
}

function tokenOf({ env }: Shell): string | undefined {
  return env['VAULT_TOKEN'] || env['BAO_TOKEN'] || undefined;
}

function sub(name: string, description: string): Command {
  const command = new Command(name)
    .description(description)
    .argument('<environment>', 'environment, for example lab')
    .argument('<path>', 'the path that clients use, for example secret/app/db; secret/app/ is everything below it')
    .option('--snapshot <id>', 'id of the snapshot', 'latest');
  return dayTwoOptions(command);
}

const SIGNS = { missing: '-', changed: '~', added: '+', same: ' ' } as const;

function renderDiff({ snapshot, taken, secrets }: SecretDiff): string {
  const lines = secrets
    .filter(({ state }) => state !== 'same')
    .map(({ path, state, keys }) => `${SIGNS[state]} ${path}${state === 'changed' ? `: ${keys.join(', ')}` : ''}`);
  const same = secrets.length - lines.length;
  const head = `since snapshot ${snapshot} of ${taken} (- missing, ~ changed, + added):`;
  return [...(lines.length > 0 ? [head, ...lines] : []), `${same} as in snapshot ${snapshot}`].join('\n');
}

function renderRestore({ snapshot, restored, enabled, refused, lost }: SecretRestore): string {
  const lines = [
    ...(enabled === null ? [] : [`${enabled} was disabled and is enabled again`]),
    ...(restored.length > 0 ? [`restored from snapshot ${snapshot}:`, ...restored.map((path) => `  ${path}`)] : []),
    ...(refused.length > 0 ? ['not restored:', ...refused.map(({ path, reason }) => `  ${path}: ${reason}`)] : []),
    ...(lost === null ? [] : [`no snapshot can restore these: ${lost}`]),
  ];
  return lines.length > 0 ? lines.join('\n') : `nothing to restore: everything matches snapshot ${snapshot}`;
}
