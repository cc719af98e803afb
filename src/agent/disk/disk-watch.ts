import type { Node } from '../node.js';
import { noteFault } from '../watch/faults.js';
import { DiskProbe } from './probe.js';

const POLL_MS = 1_000;
/** Busy disks answer sooner. */
const SILENT_MS = 3_000;

/** Tries the disk of this node once a second, for as long as the agent runs. */
export function keepTryingDisk(node: Node): void {
  const probe = new DiskProbe(node.home.diskCheck);
  const note = () => {
    const silent = probe.silentFor(performance.now());
    noteFault(node, 'disk', silent > SILENT_MS ? 'writes to it do not finish' : null, Date.now() - silent);
    noteFault(node, 'unwritable', probe.refusal ? `the file system of ${node.home.root} ${probe.refusal}` : null);
  };
  const poll = () => void probe.ask(performance.now()).then(note);
  setInterval(poll, POLL_MS).unref();
  poll();
}
