import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import type { ClusterSpec } from '../../cluster/index.js';
import { HolderKeys } from '../../custody/index.js';
import { findProjectDir } from '../../environment/index.js';
import { type CommandIO, interruptible, textOf } from '../../lib/index.js';
import { withDeployLock } from '../../operations/heal/busy.js';
import { labHoldsShares } from '../../operations/keys/report.js';
import {
  type Offboarding,
  offboardingOf,
  readOffboarding,
  STEPS,
  writeOffboarding,
} from '../../operations/offboard/record.js';
import { type OffboardingContext, rotateAfter } from '../../operations/offboard/rotations.js';
import { onMachines } from '../../operations/set-up/offboarding.js';
import { administratorNames, administratorsFile, needsKeyService, onCode } from '../../schema/index.js';
import { confirm } from '../confirm.js';
import { type DayTwoOptions, type Deployed, dayTwoOptions, deployed, renderSteps } from '../day-two.js';
import { environmentCommand } from '../exit.js';
import { ownerOf, ownToken } from '../login/own-token.js';
import { withSession } from '../login/session.js';
import { readShare, type ShareInput } from '../unseal/read-share.js';
import { exportForHandOut } from '../unseal/write-shares.js';

interface Options extends DayTwoOptions {
  readonly share: boolean;
  readonly clientsReady: boolean;
  readonly yes: boolean;
  readonly key?: string;
  /** False with `--no-login`. */
  readonly login?: readonly string[] | false;
}

const REASONS: Readonly<Record<(typeof STEPS)[number], string>> = {
  ssh: "end the person's logins, wait until their accounts are closed, and replace the SSH keys of the service and of deploys",
  'new-cas': 'create new CAs, which the nodes trust beside the old ones',
  stack: 'wait until clients trust the new CA, and the stack has no key that the person knows',
  'old-cas': 'renew all certificates, and remove the old CAs',
  logins: 'check again that the person has no login and no account',
  seal: 'replace the master key of a peer seal; the nodes restart one at a time',
  shares: 'in two rounds of the holders, replace the shares, the root key and the encryption key',
  kits: 'write new recovery kits',
};

/** `quorate keys offboard ENV PERSON` */
export function offboardCommand(io: CommandIO, input: ShareInput): Command {
  const command = environmentCommand('offboard', 'prod')
    .description(
      'end the logins of somebody who has left, and replace every key that they may know. It stops where it needs people, and continues when it is run again',
    )
    .summary('replace all keys after somebody has left')
    .argument('<person>', "part of a share holder's name or fingerprint")
    .option('--no-share', 'the person holds no share, and their name is only a label')
    .option('--login <names...>', 'their other names: user name, email address, entity ID, or account on the servers')
    .option('--no-login', 'the person has no login to the engine')
    .option('--clients-ready', 'all clients trust the new CA', false)
    .option('--key <file>', 'your private key, if gpg does not have it')
    .option('--yes', "do not ask whether the person's access is removed", false);
  return dayTwoOptions(command).action(async (name: string, person: string, options: Options) => {
    const opened = await deployed(io.cwd, name);
    const { environment, spec } = opened;
    const record = withLogins(await offboardingOf(environment, spec, person, options.share), options);
    const steps = STEPS.slice(STEPS.indexOf(record.next)).map((step) => ({ step, reason: REASONS[step] }));
    const print = (json: object, text: string) => io.print(options.json ? JSON.stringify(json, null, 2) : text);
    if (options.plan) return print({ environment: name, kind: 'keys-offboard', steps }, renderSteps(steps));
    if (!(await readOffboarding(environment.store))) {
      io.note(
        `${renderSteps(steps)}\n\nFirst remove the access of ${record.person} to the servers, the store, the backups, the repository and the identity provider, and end their sessions. Otherwise they can read the new keys too. This command ends their logins to the cluster.`,
      );
      if (!options.yes) await confirm(io, name, 'the offboarding');
    }
    const context = {
      ...opened,
      ...options,
      progress: io.note,
      listed: await listedAdministrators(io, name),
      asAdministrator: administratorOf(io, name, opened),
      shareOf: await shareSource(io, input, opened, options),
    };
    const rotate = () =>
      interruptible((signal) =>
        rotateAfter({ ...context, ...onMachines(environment, signal, io.note), signal }, record),
      );
    const awaited = await withDeployLock(() => environment, io.note, rotate);
    const done = awaited.length === 0;
    const todo = done ? [...(await exportForHandOut(io, opened)), ...leftForPeople(spec)] : awaited;
    if (done) await writeOffboarding(environment.store, null);
    const title = done
      ? `The keys that ${record.person} knew are replaced. What is left for people:`
      : 'Not finished yet:';
    print({ done, todo }, [`\n${title}`, ...todo.map((line) => `  ${line}`)].join('\n'));
  });
}

function withLogins(record: Offboarding, { login }: Options): Offboarding {
  if (login === undefined) return record;
  if (login === false) return { ...record, has_login: record.has_login ?? false };
  const logins = [...new Set([...(record.logins ?? []), ...login])];
  return { ...record, logins, are_logins_ended: record.are_logins_ended && logins.length === record.logins?.length };
}

async function listedAdministrators({ cwd }: CommandIO, name: string): Promise<readonly string[]> {
  const file = join(findProjectDir(cwd), administratorsFile(name));
  return administratorNames(await readFile(file).then(textOf, onCode('', 'ENOENT')));
}

function administratorOf(io: CommandIO, name: string, deployed: Deployed): OffboardingContext['asAdministrator'] {
  return (use) =>
    withSession(io, { name, ...deployed }, async (session) => {
      const { token } = await ownToken(session);
      const owner = await ownerOf(session, token);
      return owner?.isRoot || owner?.isAdministrator ? await use(session.client.withToken(token)) : undefined;
    });
}

/** With `--key`, only that key counts: several holders may take turns at one workstation. */
async function shareSource(
  io: CommandIO,
  input: ShareInput,
  { environment, spec }: Deployed,
  { key }: Options,
): Promise<OffboardingContext['shareOf']> {
  const keys = await (key === undefined ? HolderKeys.open(io.env) : HolderKeys.only(resolve(io.cwd, key)));
  return async ({ messages }, which) => {
    // After an adoption, only the holders have their shares.
    if (messages.length === 0) return await readShare(input);
    if (await labHoldsShares(environment, spec, which)) return null;
    for (const message of messages) {
      const share = await keys.decrypt(Buffer.from(message, 'base64'));
      if (share) return share.toString().trim();
    }
    return undefined;
  };
}

function leftForPeople({ environment, seal, names_certificate }: ClusterSpec): readonly string[] {
  return [
    `Give clients .quorate/${environment}/ca.pem again, so that they stop trusting the old CA.`,
    `Check that \`npx quorate doctor ${environment}\` finds no other administrator, and search the audit log for orphan tokens, roles and logins that the person has created.`,
    'Remove them at the identity provider: only the entities that they had are disabled, and a first login would create a new one.',
    'Remove their SSH keys from shared accounts, the backup server and jump hosts: only accounts with their names on the servers and the operations host were checked.',
    "Replace the service's webhook and heartbeat URLs, and QUORATE_APPROVAL_KEY in CI. New URLs need another export of the kits.",
    ...(needsKeyService(seal.type)
      ? ["Revoke their access to the seal's key service, and its stored credentials."]
      : []),
    ...(names_certificate ? ["Replace and revoke the stack's own certificate."] : []),
    'Keep older snapshots and disks from them, and rotate the secrets that they could read.',
  ];
}
