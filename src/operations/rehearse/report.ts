import semver from 'semver';
import { judgePair } from '../../cluster/index.js';
import { engineCapabilities, releaseName } from '../../engine/index.js';
import { counted } from '../../lib/index.js';
import {
  type Baseline,
  byCause,
  type CheckKind,
  type Evidence,
  isBreak,
  preventsVerdict,
  type ReplaySummary,
} from '../../sandbox/index.js';
import { type EngineRelease, seconds } from '../../schema/index.js';
import type { Note } from './notes.js';
import type { ServerSettings } from './server-settings.js';
import type { ForeignSnapshot } from './snapshot.js';

/** How much of a cluster was tried. */
export interface Coverage {
  /** How many checks of each kind passed with the current release. */
  readonly tried: Readonly<Partial<Record<CheckKind, number>>>;
  /** Roles and keys. Those that were not tried are listed by name. */
  readonly coverage: { readonly tried: number; readonly total: number };
  /** Sentences on what was too large to be tried in full. */
  readonly samples: readonly string[];
}

/** What a rehearsal found. It holds paths and names, and no secret. `docs/guides/rehearse.md` describes it. */
export interface RehearsalReport extends Coverage {
  readonly schema: 1;
  /** ISO 8601. */
  readonly when: string;
  /** `works`: no break was found in what was tried. `unknown`: a check of mounts, policies or requests could not run. */
  readonly verdict: 'works' | 'breaks' | 'unknown';
  /** For example `vault@1.19.0`. */
  readonly from: string;
  readonly to: string;
  /** As the restored copy reports them. */
  readonly cluster: { readonly name: string; readonly id: string };
  readonly snapshot: {
    /** ISO 8601. */
    readonly taken: string;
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
  /** Those that an audit log shows come first, by their number of requests. */
  readonly breaks: readonly Break[];
  /** What a later release does differently, without evidence that a client depends on it. */
  readonly differences: readonly Break[];
  /** With audit logs: their successful requests, and why some were not checked. */
  readonly replay?: ReplaySummary;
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
  readonly kind: CheckKind | 'start' | 'configuration' | 'rollout' | 'log';
  readonly subject: string;
  readonly reason: string;
  readonly cure: string;
  /** From an audit log: how many requests it affects, and the display names of their tokens, the busiest first. */
  readonly requests?: number;
  readonly clients?: readonly string[];
  /** What else fails for the same cause; for a summary, all that it stands for. */
  readonly related?: readonly Pick<Break, 'kind' | 'subject' | 'reason'>[];
}

/** A break or difference of the release that is being tried. */
export type Finding = Omit<Break, 'release'>;

/** One finding for each cause, with the requests and clients of all its symptoms. */
export function findingsOf(evidence: readonly Evidence<Break['kind']>[]): Record<'breaks' | 'differences', Finding[]> {
  const [breaks, differences]: [Finding[], Finding[]] = [[], []];
  for (const group of byCause(evidence)) {
    const [{ explainedBy: _, cause: __, isAdvisory: ___, ...first }] = group;
    const logged = group.filter(({ requests }) => requests).toSorted((a, b) => (b.requests ?? 0) - (a.requests ?? 0));
    const [, ...related] = new Map(
      group.map(({ kind, subject, reason }) => [`${kind} ${subject} ${reason}`, { kind, subject, reason }]),
    ).values();
    (isBreak(group) ? breaks : differences).push({
      ...first,
      ...(related.length > 0 && { related }),
      ...(logged.length > 0 && {
        requests: logged.reduce((sum, { requests = 0 }) => sum + requests, 0),
        clients: [...new Set(logged.flatMap(({ clients = [] }) => clients))],
      }),
    });
  }
  return { breaks, differences };
}

/** Something that the rehearsal says nothing about. */
export interface Untried {
  readonly kind: CheckKind | 'list' | 'changelog' | 'version' | 'configuration';
  readonly subject: string;
  readonly reason: string;
}

export function verdictOf(breaks: readonly Break[], untried: readonly Untried[]): RehearsalReport['verdict'] {
  if (breaks.length > 0) return 'breaks';
  return untried.some(isInconclusive) ? 'unknown' : 'works';
}

/** Whether no verdict is possible without it. */
export function isInconclusive(untried: Untried): boolean {
  return untried.kind === 'mount' || preventsVerdict(untried);
}

/** Kinds of checks that stand for one role or key each. */
const COUNTED: readonly string[] = ['role', 'ciphertext', 'key'];

/** How much a baseline covers. */
export function coverageOf(baseline: Baseline, untried: readonly Untried[]): Coverage {
  const passing = baseline.passing.filter(({ caveat }) => !caveat);
  const tried: Partial<Record<CheckKind, number>> = {};
  for (const { kind } of passing) tried[kind] = (tried[kind] ?? 0) + 1;
  const count = (items: readonly { readonly kind: string }[]) =>
    items.filter(({ kind }) => COUNTED.includes(kind)).length;
  return {
    tried,
    coverage: { tried: count(passing), total: count(passing) + count(untried) },
    samples: baseline.inventory.samples,
  };
}

export function snapshotInfo({
  index,
  bytes,
  entries,
  members,
  seal,
  taken,
}: ForeignSnapshot): RehearsalReport['snapshot'] {
  return { index, bytes, entries, nodes: members.length, seal, taken };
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
      ? [`Have ${counted(seal.threshold, 'share holder')} available: each restart needs them.`]
      : []),
    ...moves,
  ];
}

/** The proof of the sandbox, in words. */
export function isolationLine({ interfaces, reaches, refused }: RehearsalReport['fence']): string {
  const way = reaches.length === 0 ? 'nothing' : `only its seal, ${reaches.join(' and ')}`;
  return `Isolated: the copy reaches ${way}. Verified from inside: its only interface is ${interfaces.join(', ')}, and ${counted(refused, 'address', 'addresses')} of the cluster cannot be reached. It has its own file system.`;
}
