import { type ChildProcess, spawn } from 'node:child_process';
import { SAME_SIGNAL_MS } from '../lib/index.js';

/**
 * Passes SIGINT and SIGTERM on to a child in this process group, unless it has received them too: Terraform takes a
 * second signal as the order to exit without saving its state.
 *
 * @param stop sends SIGTERM, unless the child was already asked to stop
 * @returns a function that ends the forwarding
 */
export function forwardSignals(child: ChildProcess, stop?: AbortSignal): () => void {
  let probe = groupProbe();
  let signalledAt: number | undefined;
  const forward = async (signal: NodeJS.Signals) => {
    const isRepeat = signalledAt === undefined ? stop?.aborted : performance.now() - signalledAt < SAME_SIGNAL_MS;
    signalledAt = performance.now();
    const reachedGroup = probe();
    probe = groupProbe();
    if (!(await reachedGroup) && !isRepeat) child.kill(signal);
  };
  const terminate = () => signalledAt === undefined && child.kill('SIGTERM');
  const onSignal = (signal: NodeJS.Signals) => void forward(signal);
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  stop?.addEventListener('abort', terminate);
  return () => {
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
    stop?.removeEventListener('abort', terminate);
    void probe();
  };
}

/**
 * Node.js does not say whether a signal was sent to the process, as by `kill`, or to its group, as by a terminal. An idle
 * process in the group shows it. The returned function ends that process, and tells whether a signal had done so.
 */
function groupProbe(): () => Promise<boolean> {
  const idle = spawn('cat', { stdio: ['pipe', 'ignore', 'ignore'], env: { PATH: `/bin:${process.env['PATH']}` } });
  const wasSignalled = new Promise<boolean>((resolve) => {
    idle.once('exit', (_, signal) => resolve(signal !== null)).once('error', () => resolve(false));
  });
  return () => {
    idle.stdin.destroy();
    return wasSignalled;
  };
}
