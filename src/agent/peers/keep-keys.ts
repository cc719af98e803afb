import { once } from 'node:events';
import type { Server as TlsServer } from 'node:https';
import type { ListenOptions, Server } from 'node:net';
import { transitServer } from '../../engine/transit-server.js';
import { listenerOf, masterFingerprints, type PeerKeys, reasonOf } from '../../protocol/index.js';
import { isEnrolled, keepPolling, type Node } from '../node.js';
import { askPeers } from './ask-peers.js';
import { ownHardware } from './hardware.js';
import { hardwareBehind } from './hardware-command.js';
import { peerServer, peerTls } from './peer-server.js';
import { takeKeys } from './take-keys.js';
import { TICK_MS, WrappedKeys } from './wrapped-keys.js';

const WITHOUT_KEYS_MS = 1_000;
/** A node that a deploy did not reach learns within this time of a removal, and of a new key. */
const WITH_KEYS_MS = 10_000;

/** The port for other members, and the local transit port of a peer seal. Each is opened when it is first needed. */
export class PeerPorts {
  #peers: TlsServer | undefined;
  #transit: Server | undefined;

  /** @param replicates whether other members fetch snapshots from this node */
  constructor(
    private readonly node: Node,
    private readonly replicates: boolean,
  ) {}

  /** Opens what is not open yet. @throws Error when another program has a port */
  async open(): Promise<void> {
    const { peerKeys, identity } = this.node;
    if ((peerKeys.held === null && !this.replicates) || !isEnrolled(this.node)) return;
    if (peerKeys.held?.state.stanza === 'transit' && !this.#transit) {
      const server = transitServer(peerKeys.token, () => peerKeys.held?.keys ?? []);
      this.#transit = await listening(server, peerKeys.transit);
    }
    this.#peers ??= await listening(peerServer(this.node), listenerOf(identity.address, 'peers'));
  }

  /** Takes on a renewed certificate, and other CAs. */
  showCertificate(): void {
    this.#peers?.setSecureContext(peerTls(this.node));
  }
}

async function listening<S extends Server>(server: S, at: ListenOptions): Promise<S> {
  await once(server.listen(at), 'listening');
  return server;
}

/**
 * Asks the other members for the keys when this node has none, and for newer ones, for as long as the agent runs. The
 * TPM or HSM is asked after them, because the copy on the disk may have missed a change.
 *
 * @param commandSocket the socket through which root uses the hardware. @default the agent uses it itself
 */
export function keepKeys(node: Node, ports: PeerPorts, commandSocket?: string): void {
  const wrapped = new WrappedKeys(node, commandSocket === undefined ? ownHardware : hardwareBehind(commandSocket));
  let said = '';
  const complain = (reason: string): void => {
    if (reason !== '' && reason !== said) node.log.warn({ reason }, 'the keys of the seal could not be exchanged');
    said = reason;
  };
  const poll = (): Promise<void> =>
    exchange(node, ports)
      .catch(reasonOf)
      .then(complain)
      .finally(() => setTimeout(poll, node.peerKeys.held ? WITH_KEYS_MS : WITHOUT_KEYS_MS).unref());
  void poll().then(() => keepPolling(node, TICK_MS, 'the unwrapped keys were not taken', () => wrapped.tend()));
}

/** @returns why no member has answered; empty when one has */
async function exchange(node: Node, ports: PeerPorts): Promise<string> {
  const { state } = node.peerKeys;
  if (state === null || node.faults.has('disk') || node.memory.get().left || !isEnrolled(node)) return '';
  await node.changes.run(() => ports.open());
  const { replies, failures } = await askPeers(node);
  // The storage may be sealed with the generation that this node knew last.
  const fits = ({ state: theirs }: PeerKeys) =>
    masterFingerprints(theirs).includes(state.fingerprint) && theirs.generation >= state.generation;
  const offered = replies.flatMap(({ newer }) => newer ?? []).filter(fits);
  const [newest] = offered.toSorted((a, b) => b.state.revision - a.state.revision);
  if (newest) await node.changes.run(async () => node.peerKeys.state && (await takeKeys(node, newest)));
  return replies.length > 0 ? '' : failures.join('; ');
}
