// What makes the fixes of all other problems unsafe.
import { oldAgentsError, orphanedApply } from '../../../environment/index.js';
import type { Check } from '../check.js';
import { CLUSTER, ok, WORKSTATION } from '../finding.js';

/** With an outdated store every other problem is a misreading, and its fix could harm the cluster. */
export const currentStore: Check<'details'> = {
  name: 'store',
  observes: 'details',
  run({ outdatedStore }) {
    if (!outdatedStore) return [ok()];
    const { code, message, fix } = outdatedStore;
    return [{ code, severity: 'error', subject: WORKSTATION, message, fix, disproves: 'all' }];
  },
};

/** While the Terraform of a killed deploy still runs, another deploy is no fix for anything. */
export const killedDeploy: Check<'details'> = {
  name: 'deploy',
  observes: 'details',
  async run({ environment }) {
    const orphan = await orphanedApply(environment.paths, environment.name);
    if (!orphan) return [];
    const { code, message, fix } = orphan;
    return [{ code, severity: 'error', subject: CLUSTER, message, fix, explains: 'all' }];
  },
};

/** Agents from before the previous release report too little to call their cluster healthy, and deploys refuse them. */
export const oldAgents: Check<'details'> = {
  name: 'agents',
  observes: 'details',
  async run({ environment, observation }) {
    const isInDoubt = observation.nodes.some(({ status }) => !status?.observations);
    const refusal = await oldAgentsError(environment, isInDoubt);
    if (!refusal) return [ok()];
    const { code, message, fix } = refusal;
    return [{ code, severity: 'error', subject: CLUSTER, message, fix, explains: 'all' }];
  },
};

export const CHECKS = [currentStore, killedDeploy, oldAgents];
