import { ClientAccess, type Firewall } from '../../drivers/index.js';
import type { Discovery } from '../../operations/adopt/installation/read.js';
import { PORTS } from '../../schema/index.js';
import { indented } from './prod-stack.js';
import { propertiesOf, sourceOf } from './source.js';

export interface GuardedServer {
  /** The IP address of its node. */
  readonly own: string;
  readonly found: Discovery | null;
  /** @default it has none */
  readonly firewall?: Firewall | undefined;
}

/**
 * The platform's properties with which nodes admit whom the servers' firewalls admit to the clients' port, and what the
 * operator has to decide. Undefined if `usual` fits.
 */
export function firewallAccess(
  servers: readonly GuardedServer[],
  usual: readonly string[],
): { readonly lines: string[]; readonly todo: string[] } | undefined {
  const installed = servers.find(({ found }) => found)?.found?.installation;
  const endpoint = {
    port: installed?.api.port ?? PORTS.api,
    named: !!installed,
    servers: servers.map(({ own }) => own),
  };
  const all = servers.flatMap(({ own: ip, found, firewall }) => {
    const access = firewall && new ClientAccess(firewall, { ...endpoint, ip, bound: found?.installation.api.host });
    return access ? { access, isGuard: found !== null || access.hasPortRules } : [];
  });
  const guards = all.filter(({ isGuard }) => isGuard).map(({ access }) => access);
  const others = all.filter(({ isGuard }) => !isGuard).map(({ access }) => access);
  const rules = [...new Set(guards.flatMap((guard) => guard.untranslatable()))];
  if (rules.length > 0) {
    const task = 'in stacks/prod.ts, set `clients` and `operators`. These firewall rules cannot be translated:';
    return {
      lines: [
        `// The servers' firewall rules for port ${endpoint.port} cannot be translated. List who may connect:`,
        "// clients: ['10.0.0.0/24'],",
        "// operators: ['127.0.0.0/8'],",
      ],
      todo: [[task, ...rules].join('\n    ')],
    };
  }
  const clients = ClientAccess.networksOf(guards, usual) ?? ClientAccess.networksBehindDefaultDeny(others, usual);
  if (clients === undefined) return undefined;
  const each = indented(clients.map((network) => `${sourceOf(network)},`).join('\n'), 2);
  const lines = [
    `// Whom the servers' firewalls admit to port ${endpoint.port}. Their rules for that port do not apply to a node.`,
    '// The servers themselves may always connect. Add the networks of other clients.',
    ...(clients.length > 4 ? [`clients: [\n${each}\n],`] : propertiesOf({ clients })),
    '// Commands reach the nodes through SSH.',
    ...propertiesOf({ operators: ['127.0.0.0/8'] }),
  ];
  return { lines, todo: [] };
}
