import { resolve } from 'node:path';
import { Command } from 'commander';
import { type CommandIO, counted, processIO } from '../lib/index.js';
import { describeSplit } from '../operations/keys/exposure.js';
import { type KeysReport, readKeys } from '../operations/keys/report.js';
import { operatorKeyJob } from '../operations/keys/rotate-operator-key.js';
import { deployCommand, QuorateError } from '../schema/index.js';
import { asDayTwo, deployed } from './day-two.js';
import { environmentCommand, withExitCodes } from './exit.js';
import { rekeyCommand, rootCommand } from './keys/ceremonies.js';
import { credentialsCommand } from './keys/credentials.js';
import { decryptCommand } from './keys/decrypt.js';
import { offboardCommand } from './keys/offboard.js';
import { rotateCommand } from './keys/rotate.js';
import { verifyCommand } from './keys/verify.js';
import { ownInput, type ShareInput } from './unseal/read-share.js';
import { exportShares } from './unseal/write-shares.js';

/** `quorate keys status|rotate|rekey|verify|offboard|ssh|export|decrypt|credentials|root ENV` */
export function keysCommand(io: CommandIO = processIO, input: ShareInput = ownInput): Command {
  return new Command('keys')
    .addCommand(statusCommand(io))
    .addCommand(rotateCommand(io, input))
    .addCommand(rekeyCommand(io, input))
    .addCommand(verifyCommand(io, input))
    .addCommand(offboardCommand(io, input))
    .addCommand(sshCommand(io))
    .addCommand(exportCommand(io))
    .addCommand(decryptCommand(io))
    .addCommand(credentialsCommand(io, input))
    .addCommand(rootCommand(io, input));
}

function statusCommand(io: CommandIO): Command {
  const command = environmentCommand('status')
    .description('show the seal, the share holders and the encryption key in use; nothing secret')
    .option('--json', 'print it as JSON', false)
    .action(async (name: string, { json }: { json: boolean }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const report = await readKeys(environment, spec);
      if (report === null) throw noKeys(name);
      io.print(json ? JSON.stringify(report, null, 2) : renderKeys(report));
    });
  return withExitCodes(command, { 0: 'shown', 1: 'failed, or there are no keys' });
}

function renderKeys({
  seal,
  kind,
  shares,
  threshold,
  holders,
  root_revoked,
  pending,
  awaits_proof,
  generation,
  former,
  encryption_key,
  peer_seal: peers,
  effective_threshold,
  also_opened_by,
  rekey_due,
}: KeysReport): string {
  const names = [...new Set(holders.map(({ name, fingerprint }) => `${name} (${fingerprint})`))];
  return [
    `seal ${seal}; ${shares} ${kind} shares (${generation}), ${threshold} are needed${effective_threshold < threshold ? `, but the effective threshold is ${effective_threshold}` : ''}`,
    `held by ${names.join(', ') || 'the people who had them before the adoption'}`,
    ...also_opened_by.map((split) => `new snapshots may also open with ${describeSplit(split)}`),
    ...(rekey_due ? ["the stack's holders and threshold take effect with quorate keys rekey"] : []),
    ...(pending === null
      ? []
      : [`${pending.length} new shares wait for ${[...new Set(pending)].join(', ')} to verify them`]),
    ...(awaits_proof === false
      ? ['the engine dropped them when leadership moved; generate new ones with quorate keys rekey']
      : []),
    ...(former.length === 0 ? [] : [`earlier shares are kept for older snapshots: ${former.join(', ')}`]),
    root_revoked === null
      ? 'the first root token may still be valid'
      : `the first root token was revoked ${root_revoked}`,
    encryption_key === null
      ? 'the encryption key in use is unknown: no node is active'
      : `encryption key ${encryption_key.term} is in use since ${encryption_key.installed}`,
    ...(peers === undefined
      ? []
      : [
          `the seal has generation ${peers.generation} of key ${peers.fingerprint}, for ${peers.members.join(', ')}${peers.rotation_due ? '; the next deploy rotates it' : ''}`,
        ]),
  ].join('\n');
}

function noKeys(name: string): QuorateError {
  return new QuorateError(
    'QRT-NOT-DEPLOYED',
    `${name} has no keys in custody: its cluster was never initialized from here`,
    `Deploy it with \`${deployCommand(name)}\`.`,
  );
}

/** `quorate keys export ENV --to DIR [--new]` */
function exportCommand(io: CommandIO): Command {
  const command = environmentCommand('export')
    .description("write each holder's recovery kit and shares, encrypted for `gpg --decrypt`")
    .requiredOption('--to <dir>', 'directory for the files')
    .option('--new', 'the new shares that their holders have not verified yet', false)
    .option('--json', 'print the files as JSON', false)
    .action(async (name: string, options: { to: string; new: boolean; json: boolean }) => {
      const { environment, spec } = await deployed(io.cwd, name);
      const { files, kits } = await exportShares(io, { environment, spec }, resolve(io.cwd, options.to), options.new);
      const lines = files.map(({ holder, fingerprint, file }) => `${file} for ${holder} (${fingerprint})`);
      const listed = files.map((one) => ({
        ...one,
        kit: kits.find((kit) => kit.fingerprint === one.fingerprint)?.file,
      }));
      io.print(options.json ? JSON.stringify(listed, null, 2) : lines.join('\n'));
      for (const { file, holder } of kits) io.note(`recovery kit for ${holder}: ${file}`);
    });
  return withExitCodes(command, { 0: 'written', 1: 'there are no shares, or failed' });
}

/** `quorate keys ssh ENV` */
function sshCommand(io: CommandIO): Command {
  const command = environmentCommand('ssh').description(
    "replace the operator's SSH key on every machine; nothing restarts",
  );
  return asDayTwo(io, command, () => ({
    kind: 'keys-ssh',
    prepare: (environment) => operatorKeyJob(environment),
    render: ({ machines, public_key }) =>
      `${counted(machines.length, 'machine accepts', 'machines accept')} only this key: ${public_key}`,
  }));
}
