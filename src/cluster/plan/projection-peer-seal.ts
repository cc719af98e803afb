import type { Step } from '../../schema/index.js';
import type { Observed } from '../model/index.js';
import { changeNode, changeReport } from './projected.js';

/** What a step does to the keys of a peer seal. */
export function projectPeerSeal(observed: Observed, step: Step): Observed {
  const { peerSeal } = observed;
  if (peerSeal === undefined) return observed;
  const { members, revision, generation } = peerSeal;
  switch (step.type) {
    case 'give-seal-key':
      return step.nodes.reduce<Observed>((seen, id) => changeReport(seen, id, { keyRevision: revision }), {
        ...observed,
        peerSeal: { ...peerSeal, members: [...new Set([...members, ...step.nodes])] },
      });
    case 'rotate-seal-key':
      return step.nodes.reduce<Observed>(
        (seen, id) => changeNode(seen, id, (node) => ({ ...node, configuration: 'restart' })),
        { ...observed, peerSeal: { revision, generation: generation + 1, members: step.nodes, exposed: false } },
      );
    default:
      return observed;
  }
}
