import { type BackupReport, STAGES, type Stage } from './backup.js';
import type { Document } from './document.js';
import { gapSections, snapshotLine, triedLine } from './render.js';
import { isolationLine } from './report.js';

const CLAIMS: Readonly<Record<Stage, string>> = {
  archive: 'the archive is complete and matches its checksums',
  restore: 'an engine restores it',
  unseal: 'it decrypts, and the engine becomes active',
  data: 'its secrets, keys, roles and policies work',
};

/** The report on a backup, for people. */
export function backupDocument(report: BackupReport): Document {
  const { verdict, source, snapshot, cluster, release, verified, unverified, problems, fence } = report;
  const next = STAGES[verified.length];
  const of = snapshot ? ` is of ${snapshotLine(cluster, snapshot)}, written by ${release ?? 'Vault before 1.9'}.` : '';
  const state = (stage: Stage) =>
    verified.includes(stage) ? 'verified' : stage === next && unverified === null ? 'failed' : 'not verified';
  return {
    headline: headline(report),
    verdict: verdict === 'fails' ? 'breaks' : next ? 'unknown' : 'works',
    summary: `${source}${of}${verified.includes('data') ? ` ${triedLine(report)}` : ''}`,
    columns: ['Check', 'Result'],
    rows: STAGES.map((stage) => ({ cells: [CLAIMS[stage], state(stage)], isBad: state(stage) === 'failed' })),
    sections: [
      { title: 'What fails', style: 'failure', items: problems.map(({ reason, cure }) => [reason, `Fix: ${cure}`]) },
      { title: 'Not verified', items: next && unverified ? [[`That ${CLAIMS[next]}`, unverified]] : [] },
      ...gapSections(report.untried, report.samples),
    ],
    footer: fence ? isolationLine(fence) : '',
  };
}

function headline({ verdict, verified, coverage }: BackupReport): string {
  if (verdict === 'fails') return 'The backup fails its check';
  if (verified.includes('data'))
    return `The backup restores; ${coverage.tried} of ${coverage.total} roles and keys tried`;
  if (verified.includes('unseal')) return 'Its data was not read. Otherwise the backup is recent, restores and unseals';
  return `It was not decrypted. Otherwise the backup is recent and intact${verified.includes('restore') ? ', and restores' : ''}`;
}

/** For the textfile collector of node_exporter. @param report null if the check could not be made */
export function backupMetrics(report: BackupReport | null, now: number): string {
  const gauge = (name: string, help: string, ...samples: readonly (readonly [labels: string, value: number])[]) => [
    `# HELP quorate_backup_${name} ${help}`,
    `# TYPE quorate_backup_${name} gauge`,
    ...samples.map(([labels, value]) => `quorate_backup_${name}${labels} ${value}`),
  ];
  const { snapshot, verified = [] } = report ?? {};
  return [
    ...gauge('check_success', 'Whether the last check passed.', ['', Number(report?.verdict === 'passes')]),
    ...gauge('check_timestamp_seconds', 'When the last check ended.', ['', Math.floor(now / 1000)]),
    ...gauge(
      'verified',
      'Whether this stage was verified.',
      ...STAGES.map((stage) => [`{stage="${stage}"}`, Number(verified.includes(stage))] as const),
    ),
    ...(snapshot
      ? gauge('snapshot_timestamp_seconds', 'When the snapshot was taken.', ['', Date.parse(snapshot.taken) / 1000])
      : []),
    ...(snapshot ? gauge('snapshot_bytes', 'Size of its storage.', ['', snapshot.bytes]) : []),
    '',
  ].join('\n');
}
