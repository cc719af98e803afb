export {
  BalancerClient,
  type BalancerOptions,
  type BalancerRecord,
  type BalancerSpec,
  type BalancerStatus,
  type FoundBalancer,
  findBalancer,
  freeBalancerAddress,
  startBalancer,
  stopBalancer,
  type TargetState,
  type TargetStatus,
} from './balancer/index.js';
export type { MachineDriver, MachineState } from './driver.js';
export { endLeftFence, type Fence, openFence } from './fence/fence.js';
export { ENDED, type Endpoint, type FenceProof } from './fence/order.js';
export { HostedMachine, type NodeOnHost, nodesOnHost } from './hosted/machine.js';
export { assertHostFit, lackedByHost } from './hosted/requirements.js';
export { HostShell } from './hosted/shell.js';
export { LocalDriver } from './local-driver.js';
export { balancerAddress } from './loopback.js';
export { type MachineRecord, type MachineSpec, newMachineId } from './machine-record.js';
export { nspawnBuilders } from './nspawn/builders.js';
export { assertMachinesPossible, lackedForMachines } from './nspawn/requirements.js';
export { ProcessDriver } from './process-driver/process-driver.js';
export { markMachine } from './process-driver/record-files.js';
export { unrecordedMachines } from './process-driver/reservation.js';
export type { DriverTimings } from './process-driver/timings.js';
