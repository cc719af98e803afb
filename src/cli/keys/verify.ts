import { basename, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { type CommandIO, sha256Of } from '../../lib/index.js';
import { manifestOf } from '../../operations/adopt/snapshot-file.js';
import { recordClusterCheck, recordSnapshotCheck } from '../../operations/backup/records.js';
import { readSealedSnapshot, type SealedSnapshot, verifyShares } from '../../operations/backup/verify-shares.js';
import { type ProofTurn, verifySharesJob } from '../../operations/keys/verify.js';
import { recorded } from '../backup-record.js';
import { type DayTwoOptions, dayTwoOptions, deployed, runDayTwo } from '../day-two.js';
import { inputForSnapshot, personalShares, type ShareSource, takesShares } from '../unseal/own-shares.js';
import { pipedShares, readShares, renderTurn, type ShareInput, sharesIn } from '../unseal/read-share.js';
import { typedSealShares } from '../unseal/snapshot-shares.js';

interface Options extends DayTwoOptions {
  readonly snapshot?: string;
  readonly sealKey?: string;
}

/** `quorate keys verify ENV`, and `quorate keys verify [ENV] --snapshot FILE` */
export function verifyCommand(io: CommandIO, input: ShareInput): Command {
  const command: Command = new Command('verify')
    .description(
      'verify that your share works. New shares become valid when enough are verified; current ones generate a root token that is revoked at once',
    )
    .summary('verify that shares work, with the cluster or with a snapshot file')
    .argument('[environment]', 'environment, for example lab; optional with --snapshot, where it records the result')
    .addOption(
      new Option(
        '--snapshot <file>',
        'instead read a threshold of shares, and of seal shares, and verify that they open this file; needs no store or cluster',
      ).conflicts('plan'),
    )
    .option('--seal-key <file>', "with --snapshot of a static seal: your copy of the store's working/keys/seal");
  const source = takesShares(io, command, input);
  return dayTwoOptions(command).action((name: string | undefined, options: Options) => {
    const { snapshot } = options;
    if (snapshot !== undefined) return withSnapshot(io, source, name, snapshot, options);
    if (name === undefined) command.error("error: missing required argument 'environment', or --snapshot");
    if (options.sealKey !== undefined) command.error('error: --seal-key needs --snapshot');
    return withCluster(io, source, name, options);
  });
}

function withCluster(io: CommandIO, source: ShareSource, name: string, options: Options): Promise<void> {
  return runDayTwo<ProofTurn>(io, name, options, {
    kind: 'keys-verify',
    prepare: async (environment, spec) => {
      const prepare = verifySharesJob(await personalShares(source, { environment, spec }, 'pending'));
      return async (context, interrupted) => {
        const job = await prepare(context, interrupted);
        const conclude: typeof job.conclude = async (ctx) => {
          const turn = await job.conclude(ctx);
          if (turn.proven) await recorded(io, recordClusterCheck(environment, spec));
          return turn;
        };
        return { ...job, conclude };
      };
    },
    render: ({ of, given, required, proven }) => {
      if (!proven) return renderTurn({ given, required });
      return of === 'new shares' ? 'verified: the new shares are in use' : 'verified: the shares in use work';
    },
  });
}

async function withSnapshot(
  io: CommandIO,
  source: ShareSource,
  name: string | undefined,
  file: string,
  { json, sealKey }: Options,
): Promise<void> {
  if (!json) io.note(`reading ${file}`);
  const path = resolve(io.cwd, file);
  const manifest = await manifestOf(path, await sha256Of(path).catch(() => ''));
  const snapshot = await readSealedSnapshot(path, sealKey && resolve(io.cwd, sealKey), manifest?.recovery_record);
  const counts = await verifyShares(snapshot, await sharesFor(await inputForSnapshot(source, path), snapshot));
  const record = async (given: string) => {
    const { environment, spec } = await deployed(io.cwd, given);
    await recordSnapshotCheck(environment, spec, snapshot);
  };
  const isRecorded = name !== undefined && (await recorded(io, record(name)));
  const { seal, index } = snapshot;
  const what = {
    shamir: `the ${snapshot.record ? 'recovery' : 'unseal'} shares (${counts.shares})`,
    peers: `the seal shares (${counts.seal_shares}) and recovery shares (${counts.shares})`,
    static: `the seal key and the recovery shares (${counts.shares})`,
  }[seal];
  io.print(
    json
      ? JSON.stringify({ proven: true, file: path, seal, index, ...counts, recorded: isRecorded }, null, 2)
      : `verified: ${what} open ${basename(path)}, which is intact and ends at index ${index}`,
  );
}

async function sharesFor(input: ShareInput, { fingerprint, threshold }: SealedSnapshot): Promise<readonly string[]> {
  if (input.stdin.isTTY !== true) return await pipedShares(input);
  input.ask('To use recovery kits instead, press Ctrl-C and add --kit FILES.\n');
  const ofSeal = fingerprint === null ? [] : (await typedSealShares(input, fingerprint)).shares;
  input.ask('Enter the shares from the files share-*.pgp.\n');
  return sharesIn([...ofSeal, ...(await readShares(input, threshold))].join('\n'));
}
