// The token and the shares of an in-place adoption. Both stay in the memory of this process.
import { HostShell } from '../../drivers/index.js';
import { findProjectDir } from '../../environment/index.js';
import { type CommandIO, interruptible } from '../../lib/index.js';
import { collectShares, sendShare } from '../../operations/adopt/in-place/share-exchange.js';
import { type Host, QuorateError } from '../../schema/index.js';
import { readShare, readShares, type ShareInput, secretLine } from '../unseal/read-share.js';

/** From the environment, or asked for on a terminal. @throws QuorateError `QRT-ADOPT` without one */
export async function rootToken({ env }: CommandIO, input: ShareInput): Promise<string> {
  const given =
    env['VAULT_TOKEN'] ||
    env['BAO_TOKEN'] ||
    (input.stdin.isTTY ? await secretLine(input, 'Root token (not shown): ') : '');
  if (given.trim() !== '') return given.trim();
  throw new QuorateError(
    'QRT-ADOPT',
    'VAULT_TOKEN is empty',
    'Give a root token of the cluster: docs/guides/adopt.md shows how to generate one. Nothing was changed.',
  );
}

/**
 * Returns what asks for the shares when it is first called.
 *
 * @param through the server through which holders send them. @default they come from standard input
 * @param lost the arguments of `--lost`, with which holders find the same server. @default none
 */
export function sharesOnce(
  io: CommandIO,
  input: ShareInput,
  name: string,
  through?: () => Promise<Host>,
  lost: readonly string[] = [],
) {
  const without = lost.length > 0 ? ` --lost ${lost.join(' ')}` : '';
  const collect = (host: Host, threshold: number) => {
    const report = (code: string, received: number) =>
      io.note(
        received > 0
          ? `${received} of ${threshold} shares have arrived`
          : `Waiting for ${threshold} shares. Each holder runs, in a checkout of this project:\n  npx quorate adopt ${name} --share ${code}${without}`,
      );
    return interruptible((signal) =>
      HostShell.on(host, { project: findProjectDir(io.cwd) }, (shell) =>
        collectShares(shell, { threshold, signal, report }),
      ),
    );
  };
  let shares: readonly string[] | undefined;
  return async (threshold: number): Promise<readonly string[]> => {
    const given = shares ?? (through ? await collect(await through(), threshold) : await readShares(input, threshold));
    // An engine ignores a repeated share, and would wait for another one.
    if (new Set(given).size < threshold)
      throw new QuorateError(
        'QRT-WRONG-SHARE',
        'a share was given twice',
        `Run the command again with ${threshold} different shares.`,
      );
    shares = given;
    return given;
  };
}

/** `adopt ENV --share CODE`. */
export async function giveShare(io: CommandIO, input: ShareInput, host: Host, code: string): Promise<void> {
  const project = findProjectDir(io.cwd);
  await HostShell.logInFirst([host], project);
  await HostShell.on(host, { project }, (shell) => sendShare(shell, code, () => readShare(input)));
  io.note('Your share was sent.');
}
