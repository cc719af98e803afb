// The operations host: the machine for the service of a cluster on existing servers (decision 069).
import { dirname } from 'node:path';
import { architectureOfProcessor, HostShell } from '../../../drivers/index.js';
import { nodeFile } from '../../../image/index.js';
import { hexSha256, SYSTEM_BUNDLES } from '../../../lib/index.js';
import { isSameHost, QuorateError, reasonOf, sizeIn } from '../../../schema/index.js';
import type { StoreLocation } from '../../../state/index.js';
import type { ServiceFile, ServiceMachine, ServicePlacement, ServiceSoftware, SetUpContext } from '../../platform.js';
import { serviceProperties, serviceUnit } from '../../service-unit.js';
import { Account, onHost, warnOfLeftover, writeFile } from './accounts.js';
import { asUser, textFile, updateDirectory } from './directory.js';
import { type Access, grantAccess, loginFailure, OWN_HOST, revokeAccess } from './service-access.js';
import { isOnHost, layoutOf, locationsOn } from './service-layout.js';

const UNITS = '/etc/systemd/system';
const RUNTIMES = '.cache/quorate/node';
/** Node.js warns about a file that is missing, but not about an empty one. */
const TRUST_STORES = [...SYSTEM_BUNDLES, '/dev/null'];

export class OperationsHost implements ServiceMachine {
  readonly name;
  readonly user;
  readonly locations;
  readonly admitColleagues;
  readonly #layout;

  constructor(
    private readonly context: SetUpContext,
    private readonly service: ServicePlacement,
  ) {
    this.#layout = layoutOf(context.environment.name);
    this.name = service.host.address;
    this.user = this.#layout.user;
    this.locations = locationsOn(service.host, context.environment.name);
    this.admitColleagues = `For each colleague's account, run on ${this.name}: sudo gpasswd --add NAME ${this.#layout.group}`;
  }

  keeps(location: StoreLocation | undefined): boolean {
    return isOnHost(location, this.service.host, this.context.environment.name);
  }

  async admitOperator(): Promise<void> {
    await onHost(this.context, this.service.host, async (shell) => {
      const script = `[ -z "\${SUDO_USER:-}" ] || gpasswd --add "$SUDO_USER" ${this.#layout.group}`;
      await shell.run('give your account access to the store', script);
      // An account gets its groups when it logs in.
      await shell.endSharing();
    });
    await HostShell.logInFirst([this.service.host], dirname(this.context.environment.paths.root));
  }

  async install(software: ServiceSoftware, start: () => Promise<void>, prior: ServicePlacement | null): Promise<void> {
    const former = prior && new OperationsHost(this.context, prior);
    try {
      await this.#withAccess(async (access) => {
        await this.#createAccount(access, software);
        await this.#sendPrograms(access.shell, software);
        await start();
        const digest = await software.digest();
        await access.shell.run('record the installation', writeFile(`${this.#layout.programs}/installed`, digest));
      });
    } catch (error) {
      await this.remove(prior);
      if (former && !isSameHost(prior.host, this.service.host)) await former.#readmit();
      throw error;
    }
    await former?.remove(this.service);
  }

  async #createAccount(access: Access, software: ServiceSoftware): Promise<void> {
    const { user, home, programs, shared, group, trustStore } = this.#layout;
    const prepare = `${access.account.create('/bin/sh')}
groupadd --system --force ${group}; usermod --append --groups ${group} ${user}
install -d -m 700 -o ${user} -g ${user} ${home}
install -d -m 2770 -g ${group} ${shared}
mkdir -p ${programs}; rm -f ${programs}/installed
for file in ${TRUST_STORES.join(' ')}; do if [ -e $file ]; then ln -sfn $file ${trustStore}; break; fi; done`;
    await access.shell.run("create the service's account", prepare);
    const logins = await grantAccess(access);
    const ownHost = { address: OWN_HOST, user: null, port: null, host_key: null, identity_file: null };
    const settings = await software.settings(locationsOn(ownHost, this.context.environment.name));
    const files = Object.entries(settings).map(([name, text]) => textFile(name, text));
    await this.#sendSettings(access.shell, [...logins, ...files], ['urls']);
    const failure = await loginFailure(access, this.service.servers);
    if (failure) throw failure;
  }

  async #sendSettings(shell: HostShell, files: readonly ServiceFile[], exclusive: readonly string[]): Promise<void> {
    const { user, home } = this.#layout;
    await updateDirectory(shell, { path: home, user, files, exclusive }, () => undefined);
    await shell.run('label its keys', `if selinuxenabled 2> /dev/null; then restorecon -R ${home}/.ssh; fi`);
  }

  async #sendPrograms(shell: HostShell, software: ServiceSoftware): Promise<void> {
    const { user, home, programs, unit } = this.#layout;
    const { progress } = this.context;
    const processor = (await shell.run('name its processor', 'uname -m')).trim();
    const architecture = architectureOfProcessor(processor);
    if (!architecture)
      throw new QuorateError('QRT-SET-UP', `${this.name} is ${processor}`, 'Use a server that is x86_64 or aarch64.');
    const announce = (what: string, bytes: number) => progress(`${this.name} gets ${what} (${sizeIn(bytes, 'MB')})`);
    progress(`preparing Node.js, Quorate and OpenTofu for ${this.name}`);
    const files = await software.programs(architecture);
    const image = { path: home, user, files: await software.image(architecture), exclusive: ['.quorate/images'] };
    await updateDirectory(shell, image, (bytes) => announce('the image', bytes));
    await updateDirectory(shell, { path: programs, user: 'root', files, exclusive: ['bin', 'quorate'] }, (bytes) => {
      announce('its programs', bytes);
      // A running service would load the parts of two releases. 5 means that there is no such unit.
      return shell.run('stop the service', `systemctl stop ${unit} || [ $? = 5 ]`);
    });
    // A repair sends the same runtime to the new node, and would otherwise download it.
    const link = `mkdir -p ${home}/${RUNTIMES}; ln -sf ${programs}/bin/node ${home}/${RUNTIMES}/${nodeFile(architecture)}`;
    await shell.run("fill the service's cache", asUser(user, link));
    const writeUnit = writeFile(`${UNITS}/${unit}`, this.#unitText(software));
    await shell.run('install the unit', `${writeUnit}\nsystemctl daemon-reload`);
  }

  #unitText({ args }: ServiceSoftware): string {
    const { quorate, settings } = this.#layout;
    return serviceUnit(this.context.environment.name, [...quorate, ...args], settings);
  }

  /** Gives the servers the key of this service again, after another host has failed to replace it. */
  async #readmit(): Promise<void> {
    const summary = `QRT-SET-UP: the service on ${this.name} may be locked out until a deploy succeeds`;
    await this.#withAccess(grantAccess).catch((error: unknown) => this.context.warn(summary, reasonOf(error)));
  }

  /** Only the logins to servers that answer count. */
  async isInstalled(software: ServiceSoftware, shouldRun: boolean): Promise<boolean> {
    const { context, service } = this;
    const { programs, unit } = this.#layout;
    const runs = `systemctl --quiet is-active ${unit} && systemctl --quiet is-enabled ${unit}`;
    const script = `${shouldRun ? `${runs} && ` : ''}cat ${programs}/installed ${UNITS}/${unit} 2> /dev/null || true`;
    return await this.#withAccess(async (access) => {
      const found = await access.shell.run('check the service', script);
      if (found !== (await software.digest()) + this.#unitText(software)) return false;
      const answering = service.servers.map((server) => onHost(context, server, async () => [server]).catch(() => []));
      return (await loginFailure(access, (await Promise.all(answering)).flat())) === null;
    });
  }

  /** The store's group stays too. @param kept a service whose host and accounts are not touched */
  async remove(kept: ServicePlacement | null = null): Promise<void> {
    const { context, service } = this;
    const { programs, unit, shared, user } = this.#layout;
    const account = await Account.of('service', context.environment);
    if (kept === null || !isSameHost(kept.host, service.host)) {
      const script = account.remove(`systemctl --quiet disable --now ${unit} 2> /dev/null || true
rm -rf ${UNITS}/${unit} ${programs}
systemctl daemon-reload; systemctl reset-failed ${unit} 2> /dev/null || true
[ ! -d ${shared} ] || chown -hR root ${shared}`);
      await onHost(context, service.host, (shell) => shell.run('remove the service', script)).catch(
        warnOfLeftover(context, user, service.host, `systemctl disable --now ${unit}; userdel --remove ${user}`),
      );
    }
    for (const server of service.servers) {
      if (kept?.servers.some(({ ip, address }) => ip === server.ip || address === server.address)) continue;
      const byHand = `userdel ${user}; rm /etc/sudoers.d/${user}`;
      await revokeAccess(context, account, server).catch(warnOfLeftover(context, user, server, byHand));
    }
  }

  async run(args: readonly string[]): Promise<string> {
    const { settings, quorate } = this.#layout;
    const properties = serviceProperties(settings).map((one) => `--property='${one}'`);
    const start = 'systemd-run --quiet --wait --collect --property=StandardOutput=append:$log';
    const command = [start, '--property=StandardError=inherit', ...properties, ...quorate, ...args].join(' ');
    // With SELinux, systemd may not take the pipes of an SSH session, but may append to a file in /var/log.
    const script = `log=$(mktemp /var/log/${this.user}.XXXXXX); trap 'rm -f $log' EXIT
${command} < /dev/null 2>&1 && result=passed || result=failed
printf '%s\\n' "$(cat $log)" $result`;
    const output = await this.#shell('run the service', script);
    const lines = output.trim().split('\n');
    if (lines.pop() === 'passed') return lines.at(-1) ?? '';
    throw new QuorateError(
      'QRT-SET-UP',
      `\`quorate ${args.join(' ')}\` failed on ${this.name}:\n${lines.slice(-8).join('\n')}`,
      'Correct that, and deploy again.',
    );
  }

  async once(name: string, value: unknown, work: () => Promise<void>): Promise<void> {
    const [file, sum] = [`${this.#layout.programs}/${name}`, hexSha256(JSON.stringify(value))];
    if ((await this.#shell(`read ${file}`, `cat ${file} 2> /dev/null || true`)) === sum) return;
    await work();
    await this.#shell(`write ${file}`, writeFile(file, sum));
  }

  async resume(): Promise<void> {
    const { unit } = this.#layout;
    await this.#shell(
      'resume the service',
      `if systemctl --quiet is-enabled ${unit}; then systemctl start ${unit}; fi`,
    );
  }

  async restart(): Promise<void> {
    const { unit } = this.#layout;
    await this.#shell(
      'start the service',
      `systemctl --quiet enable ${unit}; sync -f ${UNITS}; systemctl restart ${unit}`,
    );
  }

  /** Everybody with sudo on the operations host can copy the service's SSH key. */
  async replaceKey(): Promise<void> {
    const { context, service } = this;
    const { user, home, unit } = this.#layout;
    const endSessions = `loginctl terminate-user ${user} 2> /dev/null || true`;
    // A server that does not answer would keep the old key, and lock the service out.
    for (const server of service.servers)
      await onHost(context, server, (shell) => shell.run('check the login', 'true'));
    await this.#withAccess(async (access) => {
      const { shell } = access;
      await shell.run("delete the service's key", asUser(user, `rm -f ${home}/.ssh/id_ed25519`));
      await this.#sendSettings(shell, await grantAccess(access), []);
      for (const server of service.servers)
        await onHost(context, server, (other) => other.run("end the service's sessions", endSessions));
      await shell.run('restart the service', `${endSessions}\nsystemctl try-restart ${unit}`);
      const failure = await loginFailure(access, service.servers);
      if (failure) throw failure;
    });
    context.progress(`the service on ${this.name} has a new SSH key, and the servers accept only that one`);
  }

  async #withAccess<T>(work: (access: Access) => Promise<T>): Promise<T> {
    const { context, service } = this;
    const account = await Account.of('service', context.environment);
    return await onHost(context, service.host, (shell) => work({ context, account, service, shell }));
  }

  #shell(what: string, script: string): Promise<string> {
    return onHost(this.context, this.service.host, (shell) => shell.run(what, script));
  }
}
