import type { Step } from '../../schema/index.js';
import type { Observed } from '../model/index.js';
import { project } from './plan.js';
import type { ProjectionContext } from './projected.js';

/** A value that the plan expects a step to change. */
interface Effect {
  readonly name: string;
  readonly from: string;
  readonly to: string;
}

/** The observed values that a step has to change, according to the plan's own projection. */
export function effectsOf(observed: Observed, step: Step, context: ProjectionContext): readonly Effect[] {
  const after = valuesOf(project({ observed, now: 0 }, step, context).observed);
  return [...valuesOf(observed)]
    .map(([name, from]) => ({ name, from, to: after.get(name) ?? from }))
    .filter(({ from, to }) => from !== to);
}

/** The values that steps change, by their names in messages. Unknown values are left out. */
export function valuesOf(observed: Observed): Map<string, string> {
  const { cluster, nodes, custody, secured, differences, peerSeal, hook } = observed;
  const membership = cluster?.membership;
  const snakeCase = (name: string) => name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  const values: (readonly [string, unknown])[] = [
    ...Object.entries(membership?.autopilot ?? {}).map(
      ([name, value]) => [`autopilot's ${snakeCase(name)}`, value] as const,
    ),
    ['the state of the key shares', custody.state],
    ['the recorded seal', 'seal' in custody ? custody.seal : null],
    ['the root token', secured ? 'revoked' : 'valid'],
    ['the drift', differences.join(', ') || 'none'],
    ['the number of stray machines', nodes.filter(({ known, machine }) => !known && machine !== 'gone').length],
    ['the hook', hook ? 'started' : 'not started'],
    ['the generation of the seal key', peerSeal?.generation],
    ...nodes.flatMap(({ id, report, configuration }) => {
      const server = membership?.servers.find((one) => one.id === id);
      const role = server?.voter ? 'voter' : 'non-voter';
      return Object.entries({
        'Raft role': membership && (server ? role : 'none'),
        configuration,
        engine: report?.process === 'running' && report.healthCode === null ? 'silent' : report?.process,
        listener: report?.listener,
        seal: report?.sealType,
        'seal key revision': report?.keyRevision === null ? 'none' : report?.keyRevision,
        'flag "sealed"': report?.sealed,
        'flag "admitted"': report?.admitted,
        'flag "follows"': report && (report.follows ?? false),
        'flag "has data"': report?.hasData,
      }).map(([name, value]) => [`the ${name} of ${id}`, value] as const);
    }),
  ];
  return new Map(values.filter(([, value]) => value != null).map(([name, value]) => [name, String(value)]));
}
