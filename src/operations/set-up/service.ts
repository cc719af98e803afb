// Installs, starts, checks and removes the service on the operations host (decision 069).
import { dirname } from 'node:path';
import { storedCredentials } from '../../custody/index.js';
import { architectureOfProcessor, type HostShell } from '../../drivers/index.js';
import type { Environment } from '../../environment/index.js';
import { nodeFile } from '../../image/index.js';
import { hexSha256 } from '../../lib/index.js';
import { type Host, QuorateError, reasonOf, sizeIn } from '../../schema/index.js';
import { outputOf } from '../../terraform/synthesis.js';
import { recordServiceUrl } from '../backup/records.js';
import { isWebUrl } from '../routine/notify.js';
import { Account, isSameHost, onHost, type SetUpContext, writeFile } from './accounts.js';
import { asUser, type RemoteFile, textFile, updateDirectory } from './directory.js';
import { imageFiles, programFiles, programsDigest } from './programs.js';
import { type Access, grantAccess, loginFailure, OWN_HOST, revokeAccess } from './service-access.js';
import { layoutOf, locationsOn, movedLocations, type Service, unitText, webhookOptions } from './service-layout.js';

const UNITS = '/etc/systemd/system';
const RUNTIMES = '.cache/quorate/node';
const IMAGES = '.quorate/images';

async function withAccess<T>(context: SetUpContext, service: Service, work: (access: Access) => Promise<T>) {
  const account = await Account.of('service', context.environment);
  return await onHost(context, service.host, (shell) => work({ context, account, service, shell }));
}

const projectOf = ({ environment }: SetUpContext) => dirname(environment.paths.root);

/** Installs the service, and starts it if the store is on its host. Can be repeated. @throws QuorateError */
export async function installService(context: SetUpContext, service: Service): Promise<void> {
  const { user, home, programs, unit, shared, group } = layoutOf(service.environment);
  await withAccess(context, service, async (access) => {
    const { shell, account } = access;
    const prepare = `${account.create('/bin/sh')}
groupadd --system --force ${group}; usermod --append --groups ${group} ${user}
install -d -m 700 -o ${user} -g ${user} ${home}
install -d -m 2770 -g ${group} ${shared}
mkdir -p ${programs}; rm -f ${programs}/installed`;
    await shell.run("create the service's account", prepare);
    const settings = [
      ...(await grantAccess(access)),
      ...(await urlFiles(context.environment, service)),
      projectFile(context),
    ];
    await updateDirectory(shell, { path: home, user, files: settings, exclusive: ['urls'] }, () => undefined);
    for (const id of [service.webhook_id, service.heartbeat_id])
      if (id !== null) await recordServiceUrl(context.environment, id);
    await shell.run('label its keys', `if selinuxenabled 2> /dev/null; then restorecon -R ${home}/.ssh; fi`);
    const failure = await loginFailure(access, service.servers);
    if (failure) throw failure;
    await sendPrograms(access);
    await shell.run('install the unit', `${writeFile(`${UNITS}/${unit}`, unitText(service))}\nsystemctl daemon-reload`);
    if (movedLocations(projectOf(context), service).isComplete) await start(access);
    await shell.run('record the installation', writeFile(`${programs}/installed`, await programsDigest(context)));
  });
}

/** Gives the servers the key of this service again, after another host has failed to replace it. A failure is a warning. */
export async function readmitService(context: SetUpContext, service: Service): Promise<void> {
  await withAccess(context, service, grantAccess).catch((error: unknown) =>
    context.warn(
      `QRT-SET-UP: the service on ${service.host.address} may be locked out until a deploy succeeds`,
      reasonOf(error),
    ),
  );
}

async function sendPrograms({ context, service, shell }: Access): Promise<void> {
  const { user, home, programs, unit } = layoutOf(service.environment);
  const { address } = service.host;
  const processor = (await shell.run('name its processor', 'uname -m')).trim();
  const architecture = architectureOfProcessor(processor);
  if (!architecture)
    throw new QuorateError('QRT-SET-UP', `${address} is ${processor}`, 'Use a server that is x86_64 or aarch64.');
  const announce = (what: string, bytes: number) =>
    context.progress(`${address} gets ${what} (${sizeIn(bytes, 'MB')})`);
  context.progress(`preparing Node.js, Quorate and OpenTofu for ${address}`);
  const files = await programFiles(context, architecture);
  const image = {
    path: home,
    user,
    files: await imageFiles(context, service.image, IMAGES, architecture),
    exclusive: [IMAGES],
  };
  await updateDirectory(shell, image, (bytes) => announce('the image', bytes));
  await updateDirectory(shell, { path: programs, user: 'root', files, exclusive: ['bin', 'quorate'] }, (bytes) => {
    announce('its programs', bytes);
    // A running service would load the parts of two releases. 5 means that there is no such unit.
    return shell.run('stop the service', `systemctl stop ${unit} || [ $? = 5 ]`);
  });
  // A repair sends the same runtime to the new node, and would otherwise download it.
  const link = `mkdir -p ${home}/${RUNTIMES}; ln -sf ${programs}/bin/node ${home}/${RUNTIMES}/${nodeFile(architecture)}`;
  await shell.run("fill the service's cache", asUser(user, link));
}

/** The stored URLs. @throws QuorateError `QRT-NOTIFY` if one is missing */
export async function urlFiles(
  { name, working }: Environment,
  { webhook_id: webhook, heartbeat_id: heartbeat }: Pick<Service, 'webhook_id' | 'heartbeat_id'>,
): Promise<RemoteFile[]> {
  const files: RemoteFile[] = [];
  for (const [what, id] of Object.entries({ webhook, heartbeat })) {
    if (id === null) continue;
    const url = (await storedCredentials(working, id))?.trim() ?? '';
    if (!isWebUrl(url)) {
      const fix = `Pass one to \`npx quorate keys credentials ${name} --id ID\` on standard input, and specify that ID as \`${what}Id\`.`;
      throw new QuorateError('QRT-NOTIFY', `the store has no URL under the ID ${id}`, fix);
    }
    files.push(textFile(`urls/${what}`, url));
  }
  return files;
}

/** The configuration of the last deploy has paths that are relative to the project's output directory. */
function projectFile(context: SetUpContext): RemoteFile {
  const { name } = context.environment;
  const ownHost = { address: OWN_HOST, user: null, port: null, host_key: null, identity_file: null };
  const { store, state } = locationsOn(ownHost, name);
  const quorate = { stores: { [name]: store }, states: { [name]: state } };
  return textFile('cdktf.json', JSON.stringify({ output: outputOf(projectOf(context)), context: { quorate } }));
}

/** Tests and starts the installed service, once the store is on its host. @throws QuorateError `QRT-SET-UP` */
export function startService(context: SetUpContext, service: Service): Promise<void> {
  return withAccess(context, service, start);
}

async function start({ context: { progress, warn }, service, shell }: Access): Promise<void> {
  const { environment, host, webhook_id, webhook_format, copies, drill_days } = service;
  const { programs, unit, user } = layoutOf(environment);
  const once = async (name: string, value: unknown, work: () => Promise<void>) => {
    const [file, sum] = [`${programs}/${name}`, hexSha256(JSON.stringify(value))];
    if ((await shell.run(`read ${file}`, `cat ${file} 2> /dev/null || true`)) === sum) return;
    await work();
    await shell.run(`write ${file}`, writeFile(file, sum));
  };
  // It was stopped for new programs, and is needed most when the check fails.
  await shell.run('resume the service', `if systemctl --quiet is-enabled ${unit}; then systemctl start ${unit}; fi`);
  progress(`checking the cluster from ${host.address}, as ${user}`);
  await runAsService(shell, environment, `heal ${environment} --check`);
  if (webhook_id !== null) {
    await once('webhook-tested', [webhook_id, webhook_format], async () => {
      progress(await runAsService(shell, environment, `heal ${environment} --check ${webhookOptions(service)}`));
    });
  }
  if (copies !== null && drill_days > 0) {
    await once('copy-restored', copies, async () => {
      progress('restoring a copy of a snapshot in the sandbox');
      await runAsService(shell, environment, `drill restore ${environment} --from-copy`);
      progress('the copy was restored');
    }).catch((error: unknown) => warn('QRT-DRILL-FAILED: no copy of a snapshot was restored', reasonOf(error)));
  }
  await shell.run('start the service', `systemctl --quiet enable ${unit}; sync -f ${UNITS}; systemctl restart ${unit}`);
  progress(`the service runs on ${host.address}`);
}

/** Runs Quorate with the settings of the unit, and returns its last line. */
async function runAsService(shell: HostShell, environment: string, words: string): Promise<string> {
  const { properties, quorate } = layoutOf(environment);
  const run = `systemd-run --quiet --wait --pipe --collect ${properties.map((one) => `--property='${one}'`).join(' ')}`;
  const script = `${run} ${quorate} ${words} < /dev/null 2>&1 && echo passed || echo failed`;
  const lines = (await shell.run('run the service', script)).trim().split('\n');
  if (lines.pop() === 'passed') return lines.at(-1) ?? '';
  throw new QuorateError(
    'QRT-SET-UP',
    `\`quorate ${words}\` failed on ${shell.host.address}:\n${lines.slice(-8).join('\n')}`,
    'Correct that, and deploy again.',
  );
}

/** Whether it has the project's Quorate, runs if it should, and can log in to every server that answers. Changes nothing. */
export async function hasService(context: SetUpContext, service: Service): Promise<boolean> {
  const { programs, unit } = layoutOf(service.environment);
  const runs = `systemctl --quiet is-active ${unit} && systemctl --quiet is-enabled ${unit}`;
  const shouldRun = movedLocations(projectOf(context), service).isComplete;
  const script = `${shouldRun ? `${runs} && ` : ''}cat ${programs}/installed ${UNITS}/${unit} 2> /dev/null || true`;
  return await withAccess(context, service, async (access) => {
    const found = await access.shell.run('check the service', script);
    if (found !== (await programsDigest(context)) + unitText(service)) return false;
    const answering = service.servers.map((server) => onHost(context, server, async () => [server]).catch(() => []));
    return (await loginFailure(access, (await Promise.all(answering)).flat())) === null;
  });
}

/**
 * Removes what `service` has installed and `kept` does not need. The store and its group stay. A server that does not
 * answer causes a warning.
 */
export async function removeService(context: SetUpContext, service: Service, kept: Service | null): Promise<void> {
  const { programs, unit, shared, user } = layoutOf(service.environment);
  const account = await Account.of('service', context.environment);
  const warnOf =
    ({ address }: Host, commands: string) =>
    (error: unknown) =>
      context.warn(
        `the account ${user} may still be on ${address}`,
        `${reasonOf(error)}\nIf that server returns, run there: ${commands}`,
      );
  if (kept === null || !isSameHost(kept.host, service.host)) {
    const script = account.remove(`systemctl --quiet disable --now ${unit} 2> /dev/null || true
rm -rf ${UNITS}/${unit} ${programs}
systemctl daemon-reload; systemctl reset-failed ${unit} 2> /dev/null || true
[ ! -d ${shared} ] || chown -hR root ${shared}`);
    await onHost(context, service.host, (shell) => shell.run('remove the service', script)).catch(
      warnOf(service.host, `systemctl disable --now ${unit}; userdel --remove ${user}`),
    );
  }
  const stays = ({ ip, address }: Service['servers'][number]) =>
    kept?.servers.some((one) => one.ip === ip || one.address === address);
  for (const server of service.servers.filter((one) => !stays(one)))
    await revokeAccess(context, account, server).catch(warnOf(server, `userdel ${user}; rm /etc/sudoers.d/${user}`));
}
