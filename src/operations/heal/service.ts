import { spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { CommandIO } from '../../lib/index.js';
import { SERVICE_TMPDIR, serviceUnit } from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';

/** What a systemd service that heals an environment is made of. */
export interface ServiceRequest {
  readonly environment: string;
  /** The project, which names the environment's store. */
  readonly dir: string;
  /** Program and arguments. */
  readonly command: readonly string[];
  readonly env: CommandIO['env'];
  /** A service of the computer; else one of the user, below the user's home. */
  readonly isRoot: boolean;
}

/** A unit file, and how a person has systemd read and start it. */
export interface Service {
  readonly file: string;
  readonly text: string;
  /** The account of a system service; undefined for a user service. */
  readonly user: string | undefined;
  /** Whether the proxy was left out because of its login: every user can read a unit. */
  readonly omitsProxy: boolean;
  readonly start: readonly string[];
}

/** The systemd service that runs this command from now on, also after the computer was started again. */
export function serviceOf({ environment, dir, command, env, isRoot }: ServiceRequest): Service {
  const unit = `quorate-heal-${environment}.service`;
  const units = isRoot
    ? '/etc/systemd/system'
    : join(env['XDG_CONFIG_HOME'] || join(env['HOME'] ?? '', '.config'), 'systemd/user');
  const user = isRoot ? env['SUDO_USER'] || 'root' : undefined;
  const systemctl = isRoot ? 'systemctl' : 'systemctl --user';
  // Terraform has to be found, and the webhook reached and trusted, as they are now.
  const { PATH = '', NODE_EXTRA_CA_CERTS } = env;
  const proxy = env['https_proxy'] ?? env['HTTPS_PROXY'];
  const omitsProxy = proxy?.includes('@') === true;
  const variables = {
    PATH,
    TMPDIR: SERVICE_TMPDIR,
    ...(NODE_EXTRA_CA_CERTS && { NODE_EXTRA_CA_CERTS }),
    ...(proxy !== undefined && !omitsProxy && { HTTPS_PROXY: proxy }),
    ...(proxy && { NO_PROXY: env['no_proxy'] ?? env['NO_PROXY'] ?? '' }),
  };
  return {
    file: join(units, unit),
    text: serviceUnit(environment, command, { user, dir, variables }),
    user,
    omitsProxy,
    start: [
      `${systemctl} daemon-reload`,
      `${systemctl} enable --now ${unit}`,
      ...(isRoot ? [] : ['loginctl enable-linger   # so that it runs while you are logged out']),
    ],
  };
}

/** Prints the paths that the user cannot read. It takes that user's groups as systemd does. */
const UNREADABLE = `const [user, ...paths] = process.argv.slice(1);
const group = Number(require('node:child_process').execFileSync('id', ['-g', '--', user]));
process.initgroups(user, group);
process.setgid(group);
process.setuid(user);
const fs = require('node:fs');
for (const path of paths) try { fs.accessSync(path, fs.constants.R_OK); } catch { console.log(path); }`;

/** Needs root. @throws QuorateError `QRT-SERVICE-USER` if a service of this user would fail at every start */
export function assertReadableBy(user: string, paths: readonly string[]): void {
  if (user === 'root') return;
  const { status, stdout } = spawnSync(process.execPath, ['-e', UNREADABLE, '--', user, ...paths], {
    encoding: 'utf8',
  });
  if (status === 0 && stdout === '') return;
  const problem = status === 0 ? `cannot read ${stdout.trim().replaceAll('\n', ', ')}` : 'has no usable account';
  throw new QuorateError(
    'QRT-SERVICE-USER',
    `the service would run as ${user}, who ran sudo, and ${problem}`,
    `Nothing was installed. Give ${user} access, or choose another account with \`sudo env SUDO_USER=NAME npx quorate heal …\`.`,
  );
}

/** Writes the unit file. One that is there with other content is kept beside it, and its new name is returned. */
export function writeService({ file, text }: Service): string | null {
  mkdirSync(dirname(file), { recursive: true });
  const isOther = existsSync(file) && readFileSync(file, 'utf8') !== text;
  const kept = `${file}.before`;
  if (isOther) renameSync(file, kept);
  writeFileSync(file, text);
  return isOther ? kept : null;
}
