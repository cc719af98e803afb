import type { HaClusterProps } from './ha-cluster-props.js';
import type { LoginHost } from './logins/needs.js';
import type { Egress } from './placement.js';

/** What a cluster does for the applications of its configuration stack. @internal */
export function loginHostOf(
  { engine, image, policies = {}, proxy }: HaClusterProps,
  egress: Egress | undefined,
): LoginHost {
  const isPlugin = (name: string) =>
    (image?.plugins ?? []).some((plugin) => plugin.name === name && 'type' in plugin && plugin.type === 'auth');
  return {
    policies: Object.keys(policies),
    awsRegion: egress?.awsRegion,
    hasAuthMethod: (name) => engine.release.name === 'vault' || isPlugin(name),
    reachInternet: () => {
      if (!proxy) egress?.allowHttps();
    },
  };
}
