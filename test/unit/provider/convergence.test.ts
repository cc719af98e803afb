import { expect, test } from 'vitest';
import type { ClusterSpec, Observation } from '../../../src/cluster/index.js';
import { restoredFromEscrow, restoredSince } from '../../../src/provider/convergence.js';
import type { EngineRelease } from '../../../src/schema/index.js';

const VAULT: EngineRelease = { name: 'vault', version: '1.21.1' };
const OPENBAO: EngineRelease = { name: 'openbao', version: '2.7.2' };

/** A cluster that this engine leads. */
function ledBy(release: EngineRelease): Observation {
  const observed = { id: 'a-1', report: { release, version: release.version } };
  return {
    nodes: [{ machine: { id: 'a-1' }, observed }],
    observed: { cluster: { active: 'a-1' } },
  } as unknown as Observation;
}

test.each([
  ['an engine of before leads again', OPENBAO, VAULT, VAULT, true],
  ['an older version leads again', VAULT, { ...VAULT, version: '1.19.0' }, { ...VAULT, version: '1.19.0' }, true],
  ['a move forward is in progress', VAULT, OPENBAO, OPENBAO, false],
  ['nothing happened', VAULT, VAULT, VAULT, false],
  ['the engine of the last deploy does not become active yet', OPENBAO, VAULT, OPENBAO, false],
])('%s: %j in the state, %j deployed last, %j leads, state is corrected: %j', (_, known, asked, leading, reported) => {
  const spec = { engine: asked, members: {} } as unknown as ClusterSpec;
  expect('engine' in restoredSince({ engine: known }, spec, ledBy(leading))).toBe(reported);
});

const sealedBy = (type: string, machine_id: string) =>
  ({ seal: { type }, members: { a: { machine_id } } }) as unknown as ClusterSpec;

test.each([
  ['restored from escrow on new machines', 'transit', 'shamir', 'shamir', 'a-1', true],
  ['not restored yet', 'transit', 'shamir', 'transit', 'a-1', false],
  ['restored with its own seal', 'transit', 'transit', 'transit', 'a-1', false],
  ['still on the machines that the state knows', 'transit', 'shamir', 'shamir', 'a-0', false],
  ['sealed by shares all along', 'shamir', 'shamir', 'shamir', 'a-1', false],
])('%s: %s in the state, %s deployed last, %s in custody, %s leads, state is corrected: %j', (...given) => {
  const [, known, asked, recorded, active, reported] = given;
  const custody = { state: 'confirmed', clusterId: 'one', seal: recorded };
  const observation = { nodes: [], observed: { cluster: { active }, custody } } as unknown as Observation;
  expect('seal' in restoredFromEscrow(sealedBy(known, 'a-0'), sealedBy(asked, active), observation)).toBe(reported);
});
