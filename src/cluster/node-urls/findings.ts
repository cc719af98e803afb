import { clusterServerName } from '../../custody/index.js';
import { hasPortBlock, ipOf, nodeAt, PORTS, type Problem } from '../../schema/index.js';
import { engineCommand } from '../mounts.js';
import type { ClusterMember, ClusterSpec } from '../spec/cluster-spec.js';
import type { PublishedUrl, PublishedUrls } from './read.js';

/** A node that URLs may point to. */
export interface UrlTarget extends Pick<ClusterMember, 'machine_id' | 'slot' | 'address'> {
  /** Whether another node takes over the client port of its server. @default false */
  readonly serverStays?: boolean;
}

/** The URL that clients use and that no single node owns; null if the stack has neither a name nor a load balancer. */
export function endpointUrl({ names, balancer_address, port, client_tls, hosts }: ClusterSpec): string | null {
  if (client_tls) return client_tls.url;
  // `quorate init` lists each server's own name in `names`.
  const servers = Object.values(hosts ?? {}).map(({ address }) => address.toLowerCase());
  const host = names?.find((name) => servers.length < 2 || !servers.includes(name.toLowerCase())) ?? balancer_address;
  return host === null ? null : `https://${host}:${port ?? PORTS.api}`;
}

/** The issuer that a deploy sets on servers without an endpoint; undefined for a node with an address of its own. */
export function defaultIssuerAt({ port }: ClusterSpec, address: string): string | undefined {
  return hasPortBlock(address) ? `https://${ipOf(address)}:${port ?? PORTS.api}` : undefined;
}

/** Whether a URL depends on this node. Names are not resolved. */
function pointsTo(spec: ClusterSpec, text: string, { machine_id, slot, address, serverStays }: UrlTarget): boolean {
  if (!URL.canParse(text)) return false;
  const { hostname, port, protocol } = new URL(text);
  if ([machine_id, `${machine_id}.${clusterServerName(spec.name)}`].includes(hostname)) return true;
  if (!hasPortBlock(address)) return hostname === address;
  if (![ipOf(address), spec.hosts?.[slot]?.address.toLowerCase()].includes(hostname)) return false;
  if (nodeAt(`${ipOf(address)}:${port}`) === address) return true;
  // The server's other ports are not Quorate's.
  const isClientPort = Number(port || (protocol === 'https:' ? 443 : 80)) === (spec.port ?? PORTS.api);
  return isClientPort && !serverStays && hostname !== spec.balancer_address;
}

const TOKEN_ISSUER = 'identity/oidc/config';

const CONSEQUENCES = {
  issuer: 'OIDC clients compare the issuer, and fetch its keys there',
  pki: 'certificates keep this URL until they expire',
  redirect: 'OIDC logins return there',
} as const;

/** One problem for each API path with URLs that point to one of these nodes. */
function findings(spec: ClusterSpec, urls: readonly PublishedUrl[], nodes: readonly UrlTarget[], fate: string) {
  const found = urls.flatMap((one) => {
    const node = nodes.find((target) => pointsTo(spec, one.url, target));
    return node ? [{ ...one, node: node.machine_id }] : [];
  });
  return [...new Map(found.map((one) => [one.path, one])).values()].map((last): Problem => {
    const all = found.filter(({ path }) => path === last.path);
    const ids = [...new Set(all.map(({ node }) => node))].join(', ');
    const what = last.followsLeader
      ? `sets no issuer, so it has the leader's address, which changes at every election (now ${ids}${fate})`
      : `points to the node ${ids}${fate} (${all.map(({ field, url }) => `${field} ${url}`).join(', ')})`;
    return {
      code: 'QRT-NODE-URL',
      message: `${last.path} ${what}: ${CONSEQUENCES[last.kind]}`,
      fix: fixOf(spec, last),
    };
  });
}

function fixOf(spec: ClusterSpec, { kind, path }: PublishedUrl): string {
  const endpoint = endpointUrl(spec);
  const url = endpoint ?? `https://NAME:${spec.port ?? PORTS.api}`;
  const first = endpoint ? '' : "Create a DNS name for all servers, and deploy it as `entry: Entry.at('NAME')`. ";
  const fixes = {
    issuer: `Run ${engineCommand(spec.engine.name, 'write', path, `issuer=${url}`)}, and configure its clients with the new issuer.`,
    pki: `Use ${url} in these URLs, and reissue the certificates that have the old ones.`,
    redirect: `Use ${url} in these URLs, and at the identity provider.`,
  };
  return first + fixes[kind];
}

/** URLs in use that depend on a single node. Allowing a redirect to each node harms nobody. */
export function nodeUrlProblems(spec: ClusterSpec, { urls }: PublishedUrls): readonly Problem[] {
  const inUse = urls.filter(({ isUsed, kind }) => isUsed && kind !== 'redirect');
  return [
    ...findings(spec, inUse, Object.values(spec.members), ''),
    ...inUse.flatMap((one) => formerServer(spec, one)),
  ];
}

/** No plan has warned of the default issuer if it was not in use when its server left. */
function formerServer(spec: ClusterSpec, issuer: PublishedUrl): Problem[] {
  const current = Object.values(spec.members).flatMap(({ address }) => defaultIssuerAt(spec, address) ?? []);
  const hasDefaultForm =
    issuer.path === TOKEN_ISSUER && new RegExp(`^https://[\\d.]+:${spec.port ?? PORTS.api}$`).test(issuer.url);
  if (!hasDefaultForm || current.length === 0 || [...current, endpointUrl(spec)].includes(issuer.url)) return [];
  const message = `${issuer.path} points to ${issuer.url}, which is no server of this cluster: ${CONSEQUENCES.issuer}`;
  return [{ code: 'QRT-NODE-URL', message, fix: fixOf(spec, issuer) }];
}

/** What points to machines that a plan destroys. An unused issuer counts if a person has set it: it would stay behind. */
export function destroyedUrlProblems(
  spec: ClusterSpec,
  { urls, unread }: PublishedUrls,
  destroyed: readonly UrlTarget[],
): readonly Problem[] {
  const isDefault = ({ path, url }: PublishedUrl) =>
    path === TOKEN_ISSUER && destroyed.some(({ address }) => url === defaultIssuerAt(spec, address));
  const relevant = urls.filter((one) => one.isUsed || !(one.followsLeader || isDefault(one)));
  return [...findings(spec, relevant, destroyed, ', which this plan destroys'), ...unreadProblems(unread)];
}

/** Names the mounts that could not be read, so that silence means that nothing was found. */
export function unreadProblems(unread: readonly string[]): readonly Problem[] {
  if (unread.length === 0) return [];
  return [
    {
      code: 'QRT-NODE-URL',
      message: `could not check ${unread.join(', ')} for URLs that point to a node`,
      fix: "Check their issuer, CRL, OCSP and redirect URLs yourself. The check needs the deploy credentials, and this release's policies.",
    },
  ];
}
