// The systemd unit of the service, wherever it is installed.

/** A drill unpacks a snapshot there. On Debian 13, `/tmp` is memory. */
export const SERVICE_TMPDIR = '/var/tmp';

/** Where and as whom the service runs. */
export interface ServiceSettings {
  /** The account of a system service; undefined for a user service. */
  readonly user: string | undefined;
  /** The project, which names the environment's store. */
  readonly dir: string;
  readonly variables: Readonly<Record<string, string>>;
  /** Further lines of the section `[Service]`. @default none */
  readonly restrictions?: readonly string[];
}

/** The settings as lines of the section `[Service]`, which `systemd-run` also takes. */
export function serviceProperties({ user, dir, variables, restrictions = [] }: ServiceSettings): string[] {
  const assignments = Object.entries(variables).map(([name, value]) => quoted(`${name}=${value}`));
  return [
    ...(user === undefined ? [] : [`User=${user}`]),
    `WorkingDirectory=${plain(dir)}`,
    `Environment=${assignments.join(' ')}`,
    ...restrictions,
  ];
}

/** @param command program and arguments */
export function serviceUnit(environment: string, command: readonly string[], settings: ServiceSettings): string {
  const isSystem = settings.user !== undefined;
  const network = isSystem ? 'Wants=network-online.target\nAfter=network-online.target\n' : '';
  return `[Unit]
Description=Repairs and routine work of ${environment}
${network}
[Service]
${serviceProperties(settings).join('\n')}
ExecStart=${command.map((word) => quoted(word.replaceAll('$', '$$$$'))).join(' ')}
Restart=always
RestartSec=30

[Install]
WantedBy=${isSystem ? 'multi-user.target' : 'default.target'}
`;
}

/** In unit files a percent sign begins a specifier. */
function plain(text: string): string {
  return text.replaceAll('%', '%%');
}

function quoted(text: string): string {
  if (/^[\w=:./-]+$/.test(text)) return text;
  return `"${plain(text).replaceAll('\\', '\\\\').replaceAll('"', '\\"')}"`;
}
