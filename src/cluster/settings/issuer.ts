import type { EngineClient } from '../../engine/index.js';
import { hasPortBlock, ipOf, PORTS } from '../../schema/index.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import type { Setting } from './setting.js';

const PATH = 'identity/oidc/config';

/**
 * The issuer of identity tokens: the URL at which clients reach the cluster. Without one the engine names the
 * `api_addr` of whichever node is the leader, and those who verify tokens refuse them after the next election.
 *
 * An issuer that is set is never changed, not even ours when the stack gets other names: verifiers rely on it.
 */
export function issuerSettings({ names, balancer_address, port, members }: ClusterSpec): readonly Setting[] {
  const server = Object.values(members).find(({ address }) => hasPortBlock(address));
  const host = names?.[0] ?? balancer_address ?? (server ? ipOf(server.address) : null);
  if (host === null) return [];
  const issuer = `https://${host}:${port ?? PORTS.api}`;
  const isSet = async (engine: EngineClient) => Boolean((await engine.read(PATH))?.['issuer']);
  return [
    {
      what: 'issuer of identity tokens',
      differs: async (engine) => ((await isSet(engine)) ? null : 'is not set'),
      mend: async (engine) => void (await engine.write(PATH, { issuer })),
    },
  ];
}
