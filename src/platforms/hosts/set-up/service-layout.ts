// Where the deployed service has its files on the operations host, and how it is run.
import { AS_SERVICE, accountName, type Host, isSameHost, sharedDirectory } from '../../../schema/index.js';
import { isOnServer, type SshLocation, type StoreLocation } from '../../../state/index.js';
import { SERVICE_TMPDIR } from '../../service-unit.js';

export function layoutOf(environment: string) {
  const user = accountName('service', environment);
  const [programs, home] = [`/opt/${user}`, `/var/lib/${user}`];
  const trustStore = `${programs}/trust-store.pem`;
  return {
    user,
    /** Only root can change it. */
    programs,
    /** Also the directory of its project. */
    home,
    /** A link to the CAs that the host trusts. Node.js does not read them by itself. */
    trustStore,
    unit: `${user}.service`,
    shared: sharedDirectory(environment),
    group: accountName('store', environment),
    quorate: [`${programs}/bin/node`, `${programs}/quorate/dist/quorate/main.mjs`],
    /** Of the unit, and of the commands that test it. */
    settings: {
      user,
      dir: home,
      variables: {
        PATH: `${programs}/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
        TERRAFORM_BINARY_NAME: 'tofu',
        NODE_EXTRA_CA_CERTS: trustStore,
        TMPDIR: SERVICE_TMPDIR,
        [AS_SERVICE]: '1',
      },
      restrictions: ['NoNewPrivileges=yes', 'PrivateTmp=yes', 'LimitCORE=0'],
    },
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
export function isOnHost(location: StoreLocation | undefined, host: Host, environment: string): boolean {
  if (!isOnServer(location) || !location.directory.startsWith(`${layoutOf(environment).shared}/`)) return false;
  return isSameHost({ ...location, address: location.ssh, identity_file: null }, host);
}
