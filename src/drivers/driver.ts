import type { AgentChannel } from '../channel/index.js';
import type { MachineRecord, MachineSpec } from './machine-record.js';

/**
 * State of a machine as its platform reports it. `unknown`: its process runs but does not answer, which is never a
 * reason to replace it (law 9). `gone`: the platform has no record of it.
 */
export type MachineState = 'running' | 'stopped' | 'gone' | 'unknown';

/**
 * Creates and destroys machines of the local platform. Every call may be repeated after a crash. An aborted call ends
 * within 20 ms with the signal's reason; the next create adopts what it has begun, or a sweep removes it.
 */
export interface MachineDriver {
  /**
   * Creates a machine and waits until its agent answers. If there is an unclaimed machine of the same environment,
   * role, slot, zone and image, it is adopted instead: Terraform never got the reply of the create that made it. The
   * image of a seal server may differ.
   */
  create(spec: MachineSpec, signal?: AbortSignal): Promise<MachineRecord>;
  /** Records that the machine is in Terraform's state, so that it is never adopted. Nothing happens when it is gone. */
  claim(id: string): Promise<void>;
  /** Records that Terraform's state has lost the machine, so Terraform will not destroy it. Nothing when it is gone. */
  disown(id: string): Promise<void>;
  state(id: string, signal?: AbortSignal): Promise<MachineState>;
  /** The machine's record, or null when it is gone. */
  get(id: string): Promise<MachineRecord | null>;
  /** The channel to the machine's agent. It connects when it is first used. */
  channel(record: MachineRecord): AgentChannel;
  /** Machines of an environment by id; empty when there is no such environment. */
  list(environment: string): Promise<readonly MachineRecord[]>;
  /** Starts a machine that stopped, with the data it had. Nothing happens when it runs. */
  start(id: string, imagePath: string, signal?: AbortSignal): Promise<void>;
  /** Stops the machine gracefully and keeps its data. */
  stop(id: string, signal?: AbortSignal): Promise<void>;
  /** Cuts the machine's power: its processes get no warning, and its data stays. Nothing happens when it is off. */
  cutPower(id: string): Promise<void>;
  /**
   * Cuts the network of a zone off from the other zones and from this host; its machines still reach each other.
   *
   * @throws QuorateError `QRT-NO-ZONE` when the machines have no network of their own, or there is no such zone.
   */
  cutOff(environment: string, zone: string): Promise<void>;
  /** Connects the network of a zone again. Nothing happens when it is connected. */
  reconnect(environment: string, zone: string): Promise<void>;
  /** Stops the machine gracefully and deletes everything of it. The caller has to know that this is safe. */
  destroy(id: string, signal?: AbortSignal): Promise<void>;
  /** Destroys every machine of the environment, and removes what killed creates have left. */
  sweep(environment: string, signal?: AbortSignal): Promise<void>;
}
