// The migrations of stored documents, which `decodeJson` runs.
import { quorateCluster } from '../resources/cluster.js';
import { adding, type Format, inEach, isStored, type Migration, upgrade } from './format.js';
import { addOptionalAttributes } from './resources.js';
import { completeEvent, completeOpenProblem } from './service-problems.js';
import { addStepData } from './step-words.js';

const addClusterOptions = addOptionalAttributes(quorateCluster.attributes);
const addDeployRecord = adding({ tool: 'terraform', deployed_by: null });
const addTrialAndAdoption = adding({ triedFor: null, joining: null });
const addFailover = adding({ secondLeads: false, stale: [], takeover: null });
const addStrandedSnapshots = adding({ strandedSnapshots: [], discardedSnapshots: [] });
const addShareHistory = adding({ generation: 'initial', pending: null, former: [], in_force: [] });
const addTimeWithoutTolerance = adding({ no_tolerance_ms: null });

/** A lost quorum was stored as a negative tolerance. */
function raiseToZero(field: string): Migration {
  return (stored) => {
    const tolerance = stored[field];
    return typeof tolerance === 'number' && tolerance < 0 ? { ...stored, [field]: 0 } : stored;
  };
}

const upgradeStep: Migration = (stored) => raiseToZero('tolerance')(addStepData(stored));
const upgradeReportedSteps = inEach('steps', (step) => upgradeStep({ what: null, ...step }));

/** By the keys of the documents. */
const FORMATS: readonly (readonly [key: RegExp, format: Format])[] = [
  [/^cluster\/spec$/, { version: 1, migrations: { 1: [addClusterOptions, addDeployRecord] } }],
  [/^cluster\/facts$/, { version: 1, migrations: { 1: [addTrialAndAdoption, addFailover, addStrandedSnapshots] } }],
  [
    /^cluster\/routine$/,
    { version: 1, migrations: { 1: [inEach('open', completeOpenProblem), inEach('unsent', completeEvent)] } },
  ],
  [/^custody\/sealed\//, { version: 1, migrations: { 1: [addShareHistory] } }],
  [/^journal\//, { version: 1, migrations: { 1: [upgradeStep] } }],
  [/^history\/operations\//, { version: 1, migrations: { 1: [inEach('entries', upgradeStep)] } }],
  [
    /^reports\//,
    { version: 1, migrations: { 1: [upgradeReportedSteps, raiseToZero('lowest_tolerance'), addTimeWithoutTolerance] } },
  ],
];
const UNCHANGED: Format = { version: 1, migrations: {} };

/**
 * The document in its current form. Its version is its field `schema`, or 1 if it has none.
 *
 * @throws QuorateError `QRT-OLDER-QUORATE`
 */
export function upgradeDocument(key: string, document: unknown): unknown {
  if (!isStored(document)) return document;
  const format = FORMATS.find(([pattern]) => pattern.test(key))?.[1] ?? UNCHANGED;
  const version = typeof document['schema'] === 'number' ? document['schema'] : 1;
  return upgrade(format, document, version, key);
}
