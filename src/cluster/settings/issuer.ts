import type { EngineClient } from '../../engine/index.js';
import { defaultIssuerAt, endpointUrl } from '../node-urls/findings.js';
import { providerIssuers } from '../node-urls/read.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';
import type { Setting } from './setting.js';

const PATH = 'identity/oidc/config';
const PROVIDER = 'identity/oidc/provider/default';

/**
 * The issuer of identity tokens: the URL at which clients reach the cluster. Without one the engine names the
 * `api_addr` of whichever node is the leader, and those who verify tokens refuse them after the next election.
 *
 * An issuer that is set is never changed, not even ours when the stack gets other names: verifiers rely on it.
 */
export function issuerSettings(spec: ClusterSpec): readonly Setting[] {
  const endpoint = endpointUrl(spec);
  const issuer =
    endpoint ??
    Object.values(spec.members)
      .map(({ address }) => defaultIssuerAt(spec, address))
      .find(Boolean);
  if (issuer === undefined) return [];
  const isSet = async (engine: EngineClient) => Boolean((await engine.read(PATH))?.['issuer']);
  return [
    {
      what: 'issuer of identity tokens',
      differs: async (engine) => ((await isSet(engine)) ? null : 'is not set'),
      mend: async (engine) => void (await engine.write(PATH, { issuer })),
    },
    ...(endpoint === null ? [] : [providerSetting(endpoint)]),
  ];
}

/**
 * The built-in OIDC provider has its own issuer. It is set only while the provider has no client, who would reject the
 * new one. Other providers belong to whoever created them. `status` reports both.
 */
function providerSetting(issuer: string): Setting {
  return {
    what: 'issuer of the default OIDC provider',
    differs: async (engine) => {
      const provider = (await providerIssuers(engine)).find(({ path }) => path === PROVIDER);
      // Behind a proxy, the leader's `api_addr` is that URL too, and a set issuer looks like an unset one.
      return provider?.followsLeader && !provider.isUsed && !provider.url.startsWith(`${issuer}/v1/`)
        ? 'is not set'
        : null;
    },
    mend: async (engine) => void (await engine.write(PROVIDER, { issuer })),
  };
}
