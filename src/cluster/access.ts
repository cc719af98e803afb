import type { AgentClient } from '../channel/index.js';
import type { SealedStore, Signer, WorkingStore } from '../custody/index.js';
import type { Problem } from '../schema/index.js';
import type { SnapshotCopies, SnapshotDir } from '../snapshots/index.js';
import type { EnvironmentStore } from '../state/index.js';
import type { KeysState } from './keys/state.js';
import type { Logins } from './logins.js';
import type { BalancerDelays, DesiredNode, MachineState, TargetState } from './model/index.js';
import type { ClusterSpec } from './spec/cluster-spec.js';

/** The user's command that runs after the trust gate and before the new nodes become voters. */
export type Hook = NonNullable<ClusterSpec['hook']>;

/** A machine of the environment as its platform knows it. */
export interface MachineView extends DesiredNode {
  readonly state: MachineState;
  /** Whether Terraform's state was seen to have the machine. */
  readonly claimed: boolean;
  /**
   * Whether the machine keeps its snapshots on its own disk.
   * @default false: it keeps them in the environment's directory
   */
  readonly ownDisk?: boolean;
  /** Why its server rejects the operator's login. @default it does not */
  readonly refusal?: Problem | undefined;
  /** The server that it runs in. @default none that it shares with another machine */
  readonly host?: string;
}

/** What the cluster needs from its platform. The interface is small, so that clouds and tests can implement it. */
export interface ClusterPlatform {
  /** Machines that may be members, dead ones included. */
  machines(): Promise<readonly MachineView[]>;
  /** @throws Error when there is no machine of this id. */
  agent(id: string): Promise<AgentClient>;
  /** The load balancer's view of its targets; null when it does not answer. */
  targets(): Promise<ReadonlyMap<string, TargetState> | null>;
  /** Undefined for a load balancer that follows its health checks at once. */
  balancerDelays?(): Promise<BalancerDelays | undefined>;
  /** A token for the node's transit seal, or undefined when the seal needs none. */
  sealToken(id: string): Promise<string | undefined>;
  /**
   * The copies in object storage through which snapshots of this cluster go to machines and back. Close them after use.
   * Null when snapshots go the same way as every other request, or the stack has no storage.
   */
  snapshotStorage(clusterId: string): Promise<SnapshotCopies | null>;
  /** For two minutes, leads the clients that are redirected to this node address to the machine, which has its IP address. */
  takeRedirects?(id: string, from: string): Promise<void>;
  /** Stops and wipes a machine that is in no Terraform state. */
  sweep(id: string): Promise<void>;
}

/** Read access to a cluster: enough to observe it, but not to change it. */
export interface ClusterView {
  readonly platform: Pick<ClusterPlatform, 'machines' | 'targets' | 'balancerDelays'> & {
    /** @throws Error when there is no machine of this id. */
    agent(id: string): Promise<Pick<AgentClient, 'status' | 'initialization'>>;
  };
  readonly store: EnvironmentStore;
  readonly logins: Logins;
  /** The certificate role that is used to read the membership. */
  readonly reader: 'operator' | 'observer';
  keys(): Promise<KeysState>;
}

/** Everything that steps use to read and change the cluster. */
export interface ClusterAccess extends ClusterView {
  readonly platform: ClusterPlatform;
  readonly working: WorkingStore;
  readonly signer: Signer;
  readonly sealed: SealedStore;
  readonly snapshots: SnapshotDir;
  /** Runs the user's hook on the operator's computer. @returns why the hook refused the new nodes, or null */
  runHook(
    hook: Hook,
    variables: Readonly<Record<string, string>>,
    run: { readonly signal: AbortSignal; readonly progress: (line: string) => void },
  ): Promise<string | null>;
}
