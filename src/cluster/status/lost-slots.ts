import type { Observation } from '../observe/observe.js';
import type { ClusterSpec } from '../spec/cluster-spec.js';

/** Slots of the desired members whose machine is stopped or gone, by the word of its platform. */
export function lostSlots(spec: ClusterSpec, { observed }: Observation): string[] {
  return Object.values(spec.members)
    .filter(({ machine_id }) => {
      const machine = observed.nodes.find(({ id }) => id === machine_id)?.machine ?? 'gone';
      return machine === 'stopped' || machine === 'gone';
    })
    .map(({ slot }) => slot)
    .sort();
}
