import semver from 'semver';
import { judgePair } from '../../cluster/index.js';
import { engineCapabilities, releaseName } from '../../engine/index.js';
import type { Check, CheckKind } from '../../sandbox/index.js';
import { type EngineRelease, needsSealPlugin, seconds } from '../../schema/index.js';
import type { Note } from './notes.js';
import type { ServerSettings } from './server-settings.js';

/** What a rehearsal found. It holds paths and names, and no secret. `docs/guides/rehearse.md` describes it. */
export interface RehearsalReport {
  readonly schema: 1;
  /** ISO 8601. */
  readonly when: string;
  /** `unknown`: nothing broke, but mounts or policies could not be tried. */
  readonly verdict: 'works' | 'breaks' | 'unknown';
  /** For example `vault@1.19.0`. */
  readonly from: string;
  readonly to: string;
  readonly snapshot: {
    readonly index: number;
    readonly bytes: number;
    readonly entries: number;
    readonly nodes: number;
    readonly seal: { readonly type: string; readonly shares: number; readonly threshold: number };
  };
  /** The network interfaces that the copy had, the addresses that it could reach, and how many were verified unreachable. */
  readonly fence: {
    readonly interfaces: readonly string[];
    readonly reaches: readonly string[];
    readonly refused: number;
  };
  /** The current release first. Those after one that does not serve are missing. */
  readonly runs: readonly Run[];
  /** How many checks of each kind passed with the current release. */
  readonly tried: Readonly<Partial<Record<CheckKind, number>>>;
  readonly breaks: readonly Break[];
  readonly untried: readonly Untried[];
  /** Changes that a copy cannot show. */
  readonly notes: readonly Note[];
  /** Entries of the vendors' changelogs. */
  readonly changelog: readonly Note[];
  readonly steps: readonly string[];
}

/** One release on the copy. */
export interface Run {
  readonly release: string;
  /** From the start of its process until it led, migrations included; null if it never led. */
  readonly restart_ms: number | null;
  /** The most that its process used, without the mapped data file. */
  readonly memory_bytes: number;
  readonly passed: number;
  readonly failed: number;
}

/** Something that works with the current release, and not with a later one. */
export interface Break {
  /** The first release with which it fails. */
  readonly release: string;
  readonly kind: CheckKind | 'start' | 'configuration' | 'rollout';
  readonly subject: string;
  readonly reason: string;
  readonly cure: string;
}

/** Something that the rehearsal says nothing about. */
export interface Untried {
  readonly kind: CheckKind | 'list' | 'changelog' | 'version';
  readonly subject: string;
  readonly reason: string;
}

export function verdictOf(breaks: readonly Break[], untried: readonly Untried[]): RehearsalReport['verdict'] {
  if (breaks.length > 0) return 'breaks';
  return untried.some(({ kind }) => kind === 'list' || kind === 'mount') ? 'unknown' : 'works';
}

/** What to do about a check that fails with a release. */
export function cureOf({ kind, subject, plugin }: Check, reason: string, { name }: EngineRelease): string {
  if (kind === 'policy') {
    const how = /already set|duplicate|redefined/i.test(reason)
      ? 'Keep the last of the two attributes, which is the one that counts today'
      : 'Correct it';
    return `${how}, and write the policy again before the upgrade. Otherwise every token with ${subject} is refused.`;
  }
  if (plugin === undefined) return 'Stay with the release before this one until its vendor explains this.';
  const source = name === 'openbao' ? ', if openbao/openbao-plugins has it' : '';
  return `Install ${plugin} as an external plugin on every server${source}, and rehearse with that configuration. Or remove ${subject} before the upgrade, if nobody needs it.`;
}

/** What to do about a release that does not come to lead. */
export function cureOfStart(release: EngineRelease, seal: string, reason: string): string {
  if (needsSealPlugin(release, seal) && /seal|kms/i.test(reason)) {
    return `This release has the seal ${seal} only as a plugin. Add \`plugin_directory\` and a \`plugin "kms" "${seal}"\` stanza to the configuration, and rehearse with it.`;
  }
  if (/audit/i.test(reason))
    return 'Enable an audit device that this release accepts, and disable the one that it names, before the upgrade.';
  return 'Remove what the error mentions before the upgrade, or pass a release in between with --via.';
}

/** What breaks in a move although one node with our configuration does not show it. */
export function foreseenBreaks(
  from: EngineRelease,
  to: EngineRelease,
  traits: ServerSettings['traits'],
  nodes: number,
): Break[] {
  const found = (kind: Break['kind'], subject: string, reason: string, cure: string) => [
    { release: releaseName(to), kind, subject, reason, cure },
  ];
  const needsMlock = ({ name, version }: EngineRelease) => name === 'vault' && semver.gte(version, '1.20.0');
  const isStricter = engineCapabilities(to).strictPolicies && !engineCapabilities(from).strictPolicies;
  const pair = from.name === to.name && nodes > 1 ? judgePair(from, to) : null;
  return [
    ...(traits?.lacksMlock && needsMlock(to) && !needsMlock(from)
      ? found(
          'configuration',
          'disable_mlock',
          'it is not set, and has no default with Raft storage any more',
          'Set it on every server: `disable_mlock = false` keeps what you have.',
        )
      : []),
    ...(traits?.setTwice && isStricter
      ? found(
          'configuration',
          traits.setTwice,
          'it is set twice in one block, so that servers do not start',
          'Keep the last of the two on every server.',
        )
      : []),
    ...(pair?.verdict === 'refused' ? found('rollout', `${nodes} nodes`, pair.reason, pair.wayRound) : []),
  ];
}

/** The upgrade of this cluster manually, in order. */
export function stepsOf(
  route: readonly EngineRelease[],
  { breaks, runs, snapshot }: Pick<RehearsalReport, 'breaks' | 'runs' | 'snapshot'>,
): string[] {
  const { nodes, seal } = snapshot;
  const unseal = seal.type === 'shamir' ? `, unseal it with ${seal.threshold} of the ${seal.shares} shares` : '';
  const moves = route.slice(1).flatMap((to, index) => {
    const from = route[index] ?? to;
    const cli = from.name === 'openbao' ? 'bao' : 'vault';
    const took = runs[index + 1]?.restart_ms;
    const replace = `stop it, start ${releaseName(to)}${unseal}`;
    const time = took ? ` The copy was active ${seconds(took)} after its start.` : '';
    const save = `Take a snapshot with \`${cli} operator raft snapshot save\`. Once ${releaseName(to)} has been the leader, restoring it with ${releaseName(from)} is the only way to roll back.`;
    if (nodes <= 1) return [save, `Upgrade the server: ${replace}. Clients wait meanwhile.${time}`];
    const atOnce = from.name === to.name ? '' : ' Do this at once: Vault cannot follow a leader that runs OpenBao.';
    return [
      save,
      `Upgrade the ${nodes - 1} standbys, one at a time: ${replace}, and wait until \`${cli} operator raft autopilot state\` shows it healthy.`,
      `Upgrade the active node last: ${replace}. A standby takes over and migrates the data.${atOnce}${time}`,
    ];
  });
  if (moves.length === 0) return [];
  return [
    ...(breaks.length > 0 ? ['Fix what breaks, then rehearse again with a new snapshot.'] : []),
    ...(seal.type === 'shamir'
      ? [
          `Have ${seal.threshold} share ${seal.threshold === 1 ? 'holder' : 'holders'} available: each restart needs them.`,
        ]
      : []),
    ...moves,
  ];
}

/** The proof of the sandbox, in words. */
export function isolationLine({ interfaces, reaches, refused }: RehearsalReport['fence']): string {
  const way = reaches.length === 0 ? 'nothing' : `only its seal, ${reaches.join(' and ')}`;
  return `Isolated: the copy reaches ${way}. Verified from inside: its only interface is ${interfaces.join(', ')}, and ${refused} ${refused === 1 ? 'address' : 'addresses'} of the cluster cannot be reached. It has its own file system.`;
}
