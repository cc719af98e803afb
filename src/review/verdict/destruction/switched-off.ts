import { protectionsOf } from '../../changes/protection.js';
import type { Reviewed } from '../../changes/resource-change.js';
import { fleetItem, isMachine, isSealKey } from '../../fleet/index.js';
import { type SafeText, say } from '../../mask/safe-text.js';
import { field } from '../../value/json.js';
import { markOf } from '../../value/marks.js';
import type { Draft } from '../draft.js';
import { costOf } from './destroyed.js';

/** Further attributes that protect an object, with the value that switches the protection off. */
const PROTECTIONS: Readonly<Record<string, boolean>> = {
  disable_api_termination: false,
  disable_api_stop: false,
  force_destroy: true,
  skip_final_snapshot: true,
};

/** Findings for protections that an update switches off, and for a seal key that it disables. */
export function switchedOffFindings(items: readonly Reviewed[]): Draft[] {
  return items.flatMap((item) => (item.change.kind === 'update' ? [...protections(item), ...disabledSeal(item)] : []));
}

function protections({ raw, change }: Reviewed): Draft[] {
  const { before, after } = raw.change;
  const left = new Set(protectionsOf(after));
  const names = [
    ...protectionsOf(before).filter((name) => !left.has(name) && markOf(raw.change.after_unknown, name) !== true),
    ...Object.keys(PROTECTIONS).filter((name) => {
      const weak = PROTECTIONS[name];
      return field(after, name) === weak && field(before, name) === !weak;
    }),
  ];
  // To remove a member, the convergence switches off the termination protection of its machine.
  const relevant = names.filter((name) => !(name.startsWith('disable_api') && isMachine(raw)));
  return relevant.map((name) => ({
    code: 'QRV-PROTECTION-OFF',
    address: change.address,
    title: say`${wordsFor(name, change.type)} is switched off`,
    detail: say`the next plan may destroy it: ${costOf(raw.type, before)}`,
  }));
}

const PROTECTION_WORDS: Readonly<Record<string, ReturnType<typeof say>>> = {
  disable_api_termination: say`termination protection`,
  disable_api_stop: say`stop protection`,
  force_destroy: say`the refusal to delete a bucket that is not empty`,
  skip_final_snapshot: say`the last snapshot before deletion`,
};

function wordsFor(name: string, type: SafeText): SafeText {
  if (name === 'force_destroy' && !type.includes('bucket'))
    return say`the refusal to delete this ${type} while it is in use`;
  return PROTECTION_WORDS[name] ?? (name as SafeText);
}

function disabledSeal({ raw, change }: Reviewed): Draft[] {
  const { before, after } = raw.change;
  if (field(before, 'is_enabled') !== true || field(after, 'is_enabled') !== false) return [];
  if (!isSealKey(fleetItem(raw))) return [];
  return [
    {
      code: 'QRV-SEAL-DISABLED',
      address: change.address,
      title: say`the seal key would be disabled`,
      detail: say`running nodes continue; a node that restarts stays sealed`,
      fix: say`Keep is_enabled = true. To retire the key, migrate the seal first.`,
    },
  ];
}
