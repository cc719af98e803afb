import { engineRelease, isBefore, shippedReleaseData, supportGap } from '../../../schema/index.js';
import { exists } from '../../fleet/index.js';
import type { Masker } from '../../mask/masker.js';
import { counted, say } from '../../mask/safe-text.js';
import { engineChange } from '../../model.js';
import type { Draft } from '../draft.js';
import { type QuorumContext, quorumOf } from './context.js';

/** Findings about the number of voters and their zones after the apply. */
export function shapeFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  const { cluster, votersBefore, votersAfter, voting, tornDown } = ctx;
  if (cluster === undefined || tornDown || votersAfter === null || cluster.action === 'destroy') return [];
  const address = masker.text(cluster.raw.address);
  const drafts: Draft[] = [];
  const changes = votersBefore !== votersAfter;
  if (changes && votersAfter % 2 === 0) {
    drafts.push({
      code: 'QRV-QUORUM-SHRINK',
      address,
      title: say`the cluster ends with ${votersAfter} voters: an even number tolerates no more than one fewer does`,
    });
  } else if (votersBefore !== null && votersAfter < votersBefore) {
    const tolerance = votersAfter - quorumOf(votersAfter);
    const title = say`the cluster shrinks from ${votersBefore} to ${votersAfter} voters: it tolerates ${counted(tolerance, 'failure')} then`;
    drafts.push({ code: 'QRV-QUORUM-SHRINK', address, title });
  }
  const zonesBefore = voting
    .filter((machine) => exists(machine) && !machine.deposed)
    .map(({ zoneBefore }) => zoneBefore);
  const now = crowdedZone(zonesBefore);
  const remaining = voting.filter(({ action, deposed }) => !deposed && action !== 'destroy' && action !== 'forget');
  const later = crowdedZone(remaining.map(({ zone }) => zone));
  // A cluster that has always had one zone, or begins with one, makes no promise about zones.
  const collapses =
    new Set(zonesBefore.filter(Boolean)).size > 1 && later?.count === remaining.length && remaining.length > 1;
  if (later !== undefined && (collapses || (later.zones > 1 && (now?.zones ?? 1) === 1))) {
    drafts.push({
      code: 'QRV-QUORUM-ZONE',
      address,
      title: say`losing zone ${masker.text(later.zone)} would lose quorum`,
      detail: say`${later.count} of ${later.total} voters are in it`,
    });
  }
  return drafts;
}

/** A zone without which the other voters have no quorum. */
function crowdedZone(domains: readonly (string | null)[]) {
  const zones = new Map<string, number>();
  for (const zone of domains) if (zone !== null) zones.set(zone, (zones.get(zone) ?? 0) + 1);
  const total = domains.length;
  for (const [zone, count] of zones)
    if (total - count < quorumOf(total)) return { zone, count, total, zones: zones.size };
  return undefined;
}

/** Findings about the engine version that a changed cluster is going to run. */
export function engineFindings(ctx: QuorumContext, masker: Masker): Draft[] {
  return [...supportFindings(ctx, masker), ...versionFindings(ctx, masker)];
}

function supportFindings({ cluster }: QuorumContext, masker: Masker): Draft[] {
  const [name, version] = cluster?.engineAfter?.split(' ') ?? [];
  const release = engineRelease.safeParse({ name, version });
  // Only the data of the package: the same plan gets the same review on every computer and every day.
  const gap = release.success ? supportGap(release.data, shippedReleaseData()) : null;
  if (cluster === undefined || gap === null || cluster.action === 'keep' || cluster.action === 'destroy') return [];
  return [
    {
      code: 'QRV-ENGINE-UNSUPPORTED',
      address: masker.text(cluster.raw.address),
      title: masker.text(gap.reason),
      fix: say`Plan the upgrade to ${masker.text(gap.take)}.`,
    },
  ];
}

/** Findings for an upgrade, which only a snapshot can undo, and for a downgrade. */
function versionFindings({ cluster }: QuorumContext, masker: Masker): Draft[] {
  const [before, after] = [cluster?.engineBefore, cluster?.engineAfter];
  if (cluster === undefined || before == null || after == null || before === after) return [];
  const address = masker.text(cluster.raw.address);
  const change = engineChange({ before: masker.text(before), after: masker.text(after) }) ?? say``;
  if (isOlder(after, before)) {
    return [
      {
        code: 'QRV-ENGINE-DOWNGRADE',
        address,
        title: say`the engine goes back: ${change}`,
        detail: say`engines do not promise to read what a newer version wrote`,
        fix: say`Restore the snapshot from before the upgrade instead, unless no node of the newer version was ever active.`,
      },
    ];
  }
  return [
    {
      code: 'QRV-ENGINE-ONE-WAY',
      address,
      title: say`${change}: once a node of the new version has been active, going back means restoring a snapshot`,
    },
  ];
}

function isOlder(a: string, b: string): boolean {
  const [nameA, versionA = ''] = a.split(' ');
  const [nameB, versionB = ''] = b.split(' ');
  return nameA === nameB && isBefore(versionA, versionB, 3);
}
