import { nodeOf } from '../context.js';
import { type Decision, refused, type Stage, step } from '../decision.js';

/** Refuses to continue when custody has keys but their cluster is gone: to initialize again would overwrite them. */
export const checkKeys: Stage = (ctx) => {
  const { observed, desired } = ctx;
  const { custody, cluster } = observed;
  if (cluster !== null || custody.state === 'none' || custody.state === 'intent') return null;
  if (custody.state === 'reply') {
    const { machine, report } = nodeOf(ctx, custody.node);
    const lost = machine === 'gone' || report?.initialized === false;
    return lost
      ? keysWithoutCluster(
          desired.environment,
          `its initialized node ${custody.node} is ${machine === 'gone' ? 'gone' : 'empty'}`,
        )
      : null;
  }
  const reached = observed.nodes.filter(({ machine }) => machine !== 'gone');
  const empty = reached.every(({ report }) => report !== null && !report.hasData && report.initialized !== true);
  return empty && reached.length > 0 ? keysWithoutCluster(desired.environment, `every node is empty`) : null;
};

/** Records which cluster the keys in custody open. */
export const confirmKeys: Stage = ({ observed }) => {
  const { custody, cluster } = observed;
  if (custody.state !== 'reply' || cluster === null) return null;
  const { clusterId } = cluster;
  return step('initialize', { type: 'confirm-keys', clusterId }, `the keys in custody unseal cluster ${clusterId}`);
};

function keysWithoutCluster(environment: string, why: string): Decision {
  return refused(
    'QRT-KEYS-WITHOUT-CLUSTER',
    `Custody holds the keys of a cluster of this name, but ${why}.`,
    `Restore the cluster: \`npx quorate restore ${environment} --snapshot latest\`. If its data is not needed, destroy the environment instead.`,
  );
}
