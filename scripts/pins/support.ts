// Judges pins by the release data.
import { endsOfSupport, lastDayOfSupport, SUPPORT_AS_OF } from '../../src/schema/index.js';
import type { Pin } from './find.js';

/** The Node.js that each action declares at this commit, in `runs.using` of its `action.yml`. */
const ACTION_RUNTIMES: Readonly<Record<string, string>> = {
  'actions/checkout@de0fac2e4500dabe0009e67214ff5f5447ce83dd': '24',
  'actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c': '24',
  'actions/setup-node@48b55a011bda9f5d6aeb4c2d9c7362e8dae4041e': '24',
  'actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a': '24',
  'actions/upload-artifact@c6a366c94c3e0affe28c06c8df20a878f24da3cf': '24',
  'aws-actions/configure-aws-credentials@e6de054238d6b7531b4efff3b6587d9aade6a06c': '24',
  'hashicorp/setup-terraform@dfe3c3f87815947d99a8997f908cb6525fc44e9e': '24',
  'hashicorp/vault-action@892a26828f195e65540a40b4768ae4571f51ebfc': '24',
  'opentofu/setup-opentofu@a1320f892987e89d278cc92dc5adc984fb93aca4': '24',
};

/** The last day of GitHub's hosted runner images; null while none is announced. */
const RUNNERS: Readonly<Record<string, string | null>> = { 'macos-15': null, 'ubuntu-24.04': null };

const DEBIAN_SUITES: Readonly<Record<string, string>> = { bullseye: '11', bookworm: '12', trixie: '13' };

/** For how long "no end is announced" is believed. */
const FRESH_DAYS = 60;
const DAY_MS = 86_400_000;

/** The last day of support: null if none is announced, undefined without an entry. */
type LastDay = string | null | undefined;

function lastDayOfSystem(name: string): LastDay {
  return endsOfSupport({ name, runtime: '', packages_of: null, reboot_pending: false })[0]?.end;
}

/** One for each part of the pin. */
function lastDaysOf({ kind, version }: Pin): LastDay[] {
  switch (kind) {
    case 'action':
      return [lastDayOfSupport('Node.js', ACTION_RUNTIMES[version] ?? '')];
    case 'image': {
      const [, node = '', suite] = /^node:([\d.]+)(?:-(\w+))?/.exec(version) ?? [];
      const system = suite === undefined ? [] : [lastDayOfSystem(`debian ${DEBIAN_SUITES[suite]}`)];
      return [lastDayOfSupport('Node.js', node), ...system];
    }
    case 'runner':
      return [RUNNERS[version]];
    case 'system':
      return [lastDayOfSystem(version)];
    default:
      return [lastDayOfSupport(kind, version)];
  }
}

function problemOf(last: LastDay, day: string): string[] {
  if (last === undefined) return ['has no entry in the release data'];
  if (last !== null) return last < day ? [`is not supported after ${last}`] : [];
  const isStale = Date.parse(day) - Date.parse(SUPPORT_AS_OF) > FRESH_DAYS * DAY_MS;
  return isStale ? [`had no announced end on ${SUPPORT_AS_OF}, which is more than ${FRESH_DAYS} days ago`] : [];
}

/** One line for each pin that must not be released on this day (YYYY-MM-DD). */
export function unsupportedPins(pins: readonly Pin[], day: string): string[] {
  const lines = pins.flatMap((pin) =>
    lastDaysOf(pin)
      .flatMap((last) => problemOf(last, day))
      .map((problem) => `${pin.where}: ${pin.kind} ${pin.version} ${problem}`),
  );
  return [...new Set(lines)];
}
