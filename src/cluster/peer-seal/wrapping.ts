import { type AgentStatus, deployCommand, type Problem } from '../../schema/index.js';
import type { Observation } from '../observe/observe.js';

/** Why this node would not get its seal keys from its TPM or HSM after a power cut; null if it would, or has neither. */
export function wrappingProblem({ identity, peer_seal: seal }: AgentStatus): Problem | null {
  const { by, failure } = seal?.wrapped ?? {};
  if (!failure) return null;
  const { machine_id, environment } = identity;
  const check =
    by === 'tpm'
      ? 'Check that the server has an enabled TPM 2.0 without an owner password, and the package tpm2-tools.'
      : `Check the HSM, its library and the package opensc. For a rejected PIN, run \`quorate keys credentials ${environment} --id NEW\`, set that credentialsId, and run \`${deployCommand(environment)}\`.`;
  return {
    code: 'QRT-SEAL-WRAP',
    message: `${machine_id} cannot unwrap the seal key with ${by === 'tpm' ? 'its TPM' : 'the HSM'}, and depends on its peers after a reboot: ${failure}`,
    fix: `${check} A node that has the key tries again every minute.`,
  };
}

/** {@link wrappingProblem} of every node that answers. */
export function wrappingProblems({ nodes }: Pick<Observation, 'nodes'>): Problem[] {
  return nodes.flatMap(({ status }) => (status && wrappingProblem(status)) ?? []);
}
