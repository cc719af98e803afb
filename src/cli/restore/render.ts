// The plan and the result of a restore from kits.
import type { StoreExtract } from '../../operations/kits/extract.js';
import type { ChosenShares } from '../../operations/kits/verify.js';
import { type SnapshotManifest, seconds, visible } from '../../schema/index.js';
import { configurationStacks } from '../../terraform/configuration-stacks.js';
import { renderSteps } from '../day-two.js';
import type { Target } from './target.js';

interface Findings {
  readonly location: string;
  readonly listed: readonly SnapshotManifest[];
  readonly manifest: SnapshotManifest;
  readonly extract: StoreExtract;
  readonly chosen: ChosenShares;
  readonly notes: readonly string[];
}

/** What `--plan --json` prints. Nothing in it is secret. */
export function planOf({ stack, remains }: Target, { location, listed, manifest, extract, chosen, notes }: Findings) {
  return {
    environment: stack,
    kind: 'restore',
    location,
    backups: listed.map(({ id, kind, engine }) => ({ id, kind, engine })),
    snapshot: manifest.id,
    verified: chosen.verified !== null,
    keeps_ca: Boolean(extract.server_authorities),
    notes,
    steps: [
      { step: 'store', reason: 'create a new one from the kits, and remove the lost one from cdktf.json' },
      { step: 'machines', reason: remains?.steps.machines ?? 'create empty nodes' },
      { step: 'data', reason: `restore ${manifest.id}; whatever was written after ${visible(manifest.taken)} is lost` },
      {
        step: 'set-up',
        reason: remains?.steps.service ?? 'deploy the stack; store and state stay on this workstation',
      },
    ],
  };
}

export function renderPlan({
  location,
  backups,
  snapshot,
  verified,
  keeps_ca,
  notes,
  steps,
}: ReturnType<typeof planOf>) {
  return [
    `\nBackups in ${location}:`,
    ...backups.map(({ id, kind, engine }) =>
      visible(`${id === snapshot ? '>' : ' '} ${id}  ${kind}, ${engine.name} ${engine.version}`),
    ),
    '',
    verified
      ? `verified: the kits open ${snapshot}`
      : `not verified: ${snapshot} is intact, but has no recovery record, so only its key service can open it`,
    keeps_ca ? 'Clients keep their CA.' : 'Clients may need a new CA: the kits do not have its key.',
    ...notes,
    '',
    renderSteps(steps),
  ].join('\n');
}

export function renderResult(
  { stack, project, remains }: Target,
  {
    snapshot,
    preserved,
    recovery_ms,
  }: { readonly snapshot: string; readonly preserved: string; readonly recovery_ms: number },
): string {
  const configuration = configurationStacks(project).filter(({ environment }) => environment === stack);
  const next = [
    ...configuration.map(
      ({ name }) => `Log in, and rebuild its state: npx quorate exec ${stack} -- npx quorate deploy ${name}`,
    ),
    'Commit the project, and point the clients to the new servers.',
    ...(remains?.steps.service ? [] : [`Share the store, and export new kits: see npx quorate doctor ${stack}`]),
    `If the old store or its disks were stolen: npx quorate keys offboard ${stack} thief --no-share`,
  ];
  const done = `\nrestored ${snapshot} after ${seconds(recovery_ms)}; it stays in ${preserved} until you delete it`;
  return [done, '\nNext:', ...next.map((line) => `  ${line}`)].join('\n');
}
