import type { HaClusterProps } from './ha-cluster-props.js';
import type { LoginHost } from './logins/needs.js';
import type { Placement } from './placement.js';

/** What a cluster does for the applications of its configuration stack. @internal */
export function loginHostOf(
  { engine, image, policies = {}, proxy }: HaClusterProps,
  { egress, handles }: Pick<Placement, 'egress' | 'handles'>,
): LoginHost {
  const isPlugin = (name: string) =>
    (image?.plugins ?? []).some((plugin) => plugin.name === name && 'type' in plugin && plugin.type === 'auth');
  return {
    policies: Object.keys(policies),
    awsRegion: egress?.awsRegion,
    hasAuthMethod: (name) => engine.release.name === 'vault' || isPlugin(name),
    reachIssuer: (issuer) => {
      if (egress === undefined || egress.isOpen || proxy) return;
      if (handles?.connections) return handles.connections.allowOutboundHttps();
      throw new Error(
        `The nodes cannot reach ${issuer}: set outboundHttps: true on the platform, or give the cluster a proxy`,
      );
    },
  };
}
