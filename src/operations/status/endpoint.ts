import { type ClusterSpec, endpointUrl, membersOf } from '../../cluster/index.js';
import { hasPortBlock, ipOf, isSecondary } from '../../schema/index.js';

/** The addresses that need one DNS name; none if the stack has an endpoint, or only one server. */
export function unnamedServers(spec: ClusterSpec): readonly string[] {
  const servers = membersOf(spec).filter(({ slot, address }) => hasPortBlock(address) && !isSecondary(slot));
  return endpointUrl(spec) !== null || servers.length < 2 ? [] : servers.map(({ address }) => ipOf(address));
}

/** The note of `status` for a cluster whose clients depend on a single server. */
export function endpointNotes(spec: ClusterSpec): readonly string[] {
  const addresses = unnamedServers(spec);
  if (addresses.length === 0) return [];
  return [
    `QRT-NO-ENDPOINT: the stack has no DNS name for all servers, so a client fails while its server is down. Create one with A records for ${addresses.join(', ')}, and deploy it as \`entry: Entry.at('NAME')\`.`,
  ];
}
