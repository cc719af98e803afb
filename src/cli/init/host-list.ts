import { type Host, host, QuorateError } from '../../schema/index.js';

const SIZES = [1, 3, 5, 7];
const ENTRY = /^(?:(.+)@)?([^@:]+)(?::(\d+))?$/;
const FORM = 'as [ssh://][user@]host[:port]. The host is an IPv4 address, a DNS name, or an alias of ~/.ssh/config.';

/**
 * Parses the value of `--hosts`.
 *
 * @throws QuorateError `QRT-HOST-LIST`
 */
export function parseHosts(list: string): readonly Host[] {
  const hosts = (list.match(/[^\s,]+/g) ?? []).map((entry) => parseHost(entry, '--hosts'));
  if (!SIZES.includes(hosts.length)) {
    throw new QuorateError(
      'QRT-HOST-LIST',
      `--hosts lists ${hosts.length} servers, expected 1, 3, 5 or 7`,
      'Each server runs one node. An even number tolerates no more failures than one server fewer.',
    );
  }
  const twice = hosts.find(({ address }, index) => hosts.findIndex((other) => other.address === address) < index);
  if (twice === undefined) return hosts;
  throw new QuorateError(
    'QRT-HOST-LIST',
    `--hosts lists ${twice.address} twice`,
    'List each server once. If several are behind one address, give each an alias in ~/.ssh/config.',
  );
}

/** Parses one server of this option. @throws QuorateError `QRT-HOST-LIST` */
export function parseHost(entry: string, option: string): Host {
  const [, user = null, address, port] = ENTRY.exec(entry.replace(/^ssh:\/\/(.*?)\/?$/i, '$1')) ?? [];
  const given = { address, user, port: port === undefined ? null : Number(port), host_key: null, identity_file: null };
  const { data, error } = host.safeParse(given);
  if (data) return data;
  const why = address === undefined ? [] : error.issues.map(({ path, message }) => ` (${path.join('.')}: ${message})`);
  throw new QuorateError(
    'QRT-HOST-LIST',
    `"${entry}" in ${option} is not a server${why.join('')}`,
    `${option === '--hosts' ? 'Separate the servers with commas or spaces, each' : 'Specify one server'} ${FORM}`,
  );
}
