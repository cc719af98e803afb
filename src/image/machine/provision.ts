import { join } from 'node:path';
import { hexSha256 } from '../../lib/index.js';
import { MACHINE_HOME, MACHINE_PROGRAM, MACHINE_USERS } from '../../schema/index.js';
import { installedFiles } from './installed-files.js';
import { putOn, type Runner, runOn } from './remote.js';

/** A file of this host that goes into the image's program directory. */
export interface ProgramFile {
  /** Relative to the program directory. */
  readonly file: string;
  readonly from: string;
  readonly sha256: string;
  readonly mode: number;
}

const { engine, agent, operator } = MACHINE_USERS;
/** Fixed ids, because the files on a machine's data disk outlive the image that created them. */
const IDS = { [engine]: 800, [agent]: 801, [operator]: 802 };

const USERS = Object.entries(IDS)
  .map(
    ([name, id]) => `groupadd --system --gid ${id} ${name}
useradd --system --uid ${id} --gid ${id} --home-dir ${MACHINE_HOME} --no-create-home --shell /usr/sbin/nologin --password '*' ${name}`,
  )
  .join('\n');

const DIRS = `
install -d -m 0755 -o ${agent} -g ${agent} ${MACHINE_HOME}
install -d -m 0700 -o ${agent} -g ${agent} ${MACHINE_HOME}/config
install -d -m 2750 -o ${agent} -g ${engine} ${MACHINE_HOME}/engine
install -d -m 0710 -o ${engine} -g ${agent} ${MACHINE_HOME}/data
install -d -m 2770 -o ${engine} -g ${agent} ${MACHINE_HOME}/logs`;

const SERVICES = `
systemctl daemon-reload
systemctl --quiet enable nftables.service quorate-prepare.service quorate-agent.service quorate-verbs.socket`;

// An immutable machine is never updated in place, and has no console to log in on.
const QUIET = `
systemctl --quiet disable apt-daily.timer apt-daily-upgrade.timer dpkg-db-backup.timer e2scrub_all.timer e2scrub_reap.service fstrim.timer getty@tty1.service remote-fs.target
systemctl --quiet mask swap.target systemd-networkd.service systemd-resolved.service 2>/dev/null || true`;

const CHECKS = `
sshd -t
nft --check --file /etc/nftables.conf
systemd-analyze verify quorate-agent.service quorate-engine.service quorate-prepare.service
${MACHINE_PROGRAM}/bin/node --version`;

interface Provisioning {
  readonly assets: string;
  /** Path of the engine, relative to the program directory. */
  readonly engineFile: string;
  readonly programs: readonly ProgramFile[];
  /**
   * Puts a file on the builder.
   * @default over SSH
   */
  readonly put?: typeof putOn;
  /**
   * Shell script that switches off the services that a machine must not have.
   * @default that for a base without a network service of its own
   */
  readonly quiet?: string;
}

/** Turns the base on the builder into a machine. Returns the sha256 of every file that it installed, by path. */
export async function provision(
  session: Runner,
  { assets, engineFile, programs, put = putOn, quiet = QUIET }: Provisioning,
  signal?: AbortSignal,
): Promise<Record<string, string>> {
  await runOn(session, 'make the users', `${USERS}${DIRS}`, signal);
  const rendered = (await installedFiles(assets, engineFile)).map((file) => ({
    ...file,
    sha256: hexSha256(file.content),
  }));
  const copied = programs.map(({ file, from, ...rest }) => ({
    ...rest,
    path: join(MACHINE_PROGRAM, file),
    content: { from },
  }));
  // One at a time: they share a connection, and two cores.
  for (const file of [...copied, ...rendered]) await put(session, file, signal);
  await runOn(session, 'set the services up', `${SERVICES}${quiet}`, signal);
  await runOn(session, 'check what was set up', CHECKS, signal);
  return Object.fromEntries([...copied, ...rendered].map(({ path, sha256: sum }) => [path, sum]));
}
