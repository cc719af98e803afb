import type { Reviewed } from '../../changes/resource-change.js';
import { clearPaths } from '../../mask/clear-paths.js';
import { Masker } from '../../mask/masker.js';
import { listed, type SafeText, say } from '../../mask/safe-text.js';
import type { PlanDocument, PlannedChange } from '../../plan/format.js';
import { field, isRecord, isUnset } from '../../value/json.js';
import { anyMarked } from '../../value/marks.js';
import type { Draft } from '../draft.js';

/** Attributes with the name, place or CA of an object, which everybody knows who can see the object. */
const NAMING =
  /(?:^|[._])(?:name|id|arn|bucket|region|zone|location|key|user(?:name)?|host|endpoint|address|email|account|project|database|discovery_url|discovery_ca_pem|issuer)$/;

/**
 * Paths where a secret appears in clear text. A sensitive variable can hold the name of a database or a zone, so in an
 * attribute with a name only a text that looks like a secret counts.
 */
function pathsOf(type: string, value: unknown, marks: unknown, masker: Masker, name = ''): SafeText[] {
  const paths = clearPaths(type, value, marks, masker);
  if (paths.length === 0) return paths;
  const isNaming = (path: SafeText) => NAMING.test(path === '' ? name : path);
  if (!paths.some(isNaming)) return paths;
  const shaped = new Set(clearPaths(type, value, marks, new Masker([])));
  return paths.filter((path) => !isNaming(path) || shaped.has(path));
}

/** Findings for new secrets in clear text, which everybody can see who may read the state or the machine. */
export function secretFindings(items: readonly Reviewed[], masker: Masker): Draft[] {
  return items.flatMap(({ raw, change }) => {
    if (raw.mode === 'data' || ['delete', 'no-op', 'move'].includes(change.kind)) return [];
    const { after, before, after_sensitive, before_sensitive } = raw.change;
    const standing = pathsOf(raw.type, after, after_sensitive, masker);
    if (standing.length === 0) return [];
    const known = new Set(pathsOf(raw.type, before, before_sensitive, masker));
    const paths = standing.filter((path) => !known.has(path));
    if (paths.length === 0) return [];
    return [
      {
        code: 'QRV-SECRET-CLEAR',
        address: change.address,
        title: say`a secret stands in clear in ${listed(paths, 4)}`,
        detail: say`the value is masked here; the state, and whoever reads the object, has it`,
        fix: say`Keep the secret out of Terraform, or pass a reference to where it is kept.`,
      } satisfies Draft,
    ];
  });
}

/** Findings for outputs that are no longer marked as sensitive, or that contain a secret without such a mark. */
export function outputFindings(plan: PlanDocument, masker: Masker): Draft[] {
  return Object.entries(plan.output_changes ?? {}).flatMap(([name, planned]): Draft[] => {
    const address = say`output.${masker.text(name)}`;
    if (planned.actions.includes('delete') && !planned.actions.includes('create')) return [];
    if (losesItsMark(plan, name, planned)) {
      return [
        { code: 'QRV-SECRET-UNMARKED', address, title: say`the output was sensitive and will be shown in clear` },
      ];
    }
    const known = pathsOf('', planned.before, planned.before_sensitive, masker, name);
    const paths = pathsOf('', planned.after, planned.after_sensitive, masker, name);
    if (paths.length <= known.length) return [];
    return [{ code: 'QRV-SECRET-CLEAR', address, title: say`a secret stands in clear in the output` }];
  });
}

/**
 * Whether an output was sensitive and no longer is. The change does not show it: Terraform marks both sides when either
 * is sensitive, and writes the new mark into the prior state, too. Only the configuration says what is planned.
 */
function losesItsMark(
  { configuration }: PlanDocument,
  name: string,
  { before, before_sensitive }: PlannedChange,
): boolean {
  const declared = field(field(field(configuration, 'root_module'), 'outputs'), name);
  return anyMarked(before_sensitive) && !isUnset(before) && isRecord(declared) && declared['sensitive'] !== true;
}
