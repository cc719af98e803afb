import { assertCurrentStore, assertOwnStore, openEnvironment } from '../../../../environment/index.js';
import { QuorateError } from '../../../../schema/index.js';
import { assertNotRunning, endpointOf } from '../../../deploy/existing-cluster.js';
import type { Check } from '../../check.js';
import { ok } from '../../finding.js';
import { failure } from './problems.js';

export const stack: Check<'project'> = {
  name: 'stack',
  observes: 'project',
  run({ environment, configuration, synthesisError }) {
    if (synthesisError) throw synthesisError;
    return configuration === undefined ? [] : [ok(`${environment} can be synthesized`)];
  },
};

/** The store belongs to the environment, and describes what is running. */
export const store: Check<'project'> = {
  name: 'store',
  observes: 'project',
  async run({ project, environment: name, configuration }) {
    if (name === null) return [];
    try {
      const environment = openEnvironment(project, name);
      await assertOwnStore(environment);
      await assertCurrentStore(environment);
      await assertNotRunning(environment, endpointOf(configuration));
      return [ok()];
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
      return [{ ...failure(error.message, error.fix), code: error.code }];
    }
  },
};

export const CHECKS = [store, stack];
