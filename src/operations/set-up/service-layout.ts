// Where the deployed service has its files on the operations host, and how it is run.
import { locationsOf } from '../../environment/index.js';
import { AS_SERVICE, accountName, type Host } from '../../schema/index.js';
import type { ConfigOf, quorateService } from '../../schema/resources/index.js';
import { isOnServer, type SshLocation, type StoreLocation } from '../../state/index.js';
import { isSameHost } from './accounts.js';

/** The attributes of `quorate_service` that a stack specifies literally. */
export type Service = Omit<ConfigOf<(typeof quorateService)['attributes']>, 'bake'>;

export function layoutOf(environment: string) {
  const user = accountName('service', environment);
  const [programs, home] = [`/opt/${user}`, `/var/lib/${user}`];
  return {
    user,
    /** Only root can change it. */
    programs,
    /** Also the directory of its project. */
    home,
    unit: `${user}.service`,
    /** Has `store` and `state`. */
    shared: `/srv/quorate-store/${environment}`,
    group: accountName('store', environment),
    quorate: `${programs}/bin/node ${programs}/quorate/dist/quorate/main.mjs`,
    /** Of the unit, and of the commands that test it. */
    properties: [
      `User=${user}`,
      `WorkingDirectory=${home}`,
      `Environment=PATH=${programs}/bin:/usr/sbin:/usr/bin:/sbin:/bin TERRAFORM_BINARY_NAME=tofu ${AS_SERVICE}=1`,
      'NoNewPrivileges=yes',
      'PrivateTmp=yes',
      'LimitCORE=0',
    ],
  };
}

/** The locations of store and state on the operations host, for whoever logs in like this. */
export function locationsOn({ address, user, port, host_key }: Host, environment: string) {
  const at = (name: string): SshLocation => {
    return { ssh: address, user, port, host_key, directory: `${layoutOf(environment).shared}/${name}` };
  };
  return { store: at('store'), state: at('state') };
}

/** Whether a store or a state is in the environment's directory on the operations host. */
export function isOnHost(
  location: StoreLocation | undefined,
  { environment, host }: { readonly environment: string; readonly host: Host },
): boolean {
  if (!isOnServer(location) || !location.directory.startsWith(`${layoutOf(environment).shared}/`)) return false;
  return isSameHost({ ...location, address: location.ssh, identity_file: null }, host);
}

/** The project's entries for store and state, each only if it is on the operations host. */
export function movedLocations(projectDir: string, service: Service) {
  const { stores, states } = locationsOf(projectDir);
  const [store, state] = [stores, states].map(({ [service.environment]: one }) =>
    isOnHost(one, service) ? one : undefined,
  );
  return { store, state, isComplete: store !== undefined && state !== undefined };
}

/** The options of `heal` for its webhook. */
export function webhookOptions({ webhook_id: id, webhook_format: format }: Service): string {
  return id === null ? '' : `--webhook-file urls/webhook${format === null ? '' : ` --webhook-format ${format}`}`;
}

export function unitText(service: Service): string {
  const { environment, heartbeat_id, reboot_window, drill_days, copies, unseal } = service;
  const { quorate, properties } = layoutOf(environment);
  const options = [
    `--drill-every ${drill_days}`,
    copies !== null && '--from-copy',
    webhookOptions(service),
    heartbeat_id !== null && '--heartbeat-file urls/heartbeat',
    reboot_window !== null && `--reboot --window ${reboot_window}`,
    unseal && '--unseal',
  ];
  return `[Unit]
Description=Repairs and routine work of ${environment}
Wants=network-online.target
After=network-online.target

[Service]
${properties.join('\n')}
ExecStart=${quorate} heal ${environment} --watch ${options.filter(Boolean).join(' ')}
Restart=always
RestartSec=30

[Install]
WantedBy=multi-user.target
`;
}
