export {
  BalancerClient,
  type BalancerStatus,
  findBalancer,
  freeBalancerAddress,
  startBalancer,
  stopBalancer,
  takenAddressFix,
} from './balancer/index.js';
export type { MachineDriver } from './driver.js';
export { EarlyUpload } from './hosted/early-upload.js';
export { ClientAccess, type Endpoint, redirectsClients } from './hosted/firewall/client-access.js';
export { firewallCommands, firewallFix, rejectedRedirect } from './hosted/firewall/commands.js';
export { NodeAccess } from './hosted/firewall/node-access.js';
export { type Firewall, readFirewall } from './hosted/firewall/read.js';
export { assertNotServed, type ForeignEngine, foreignEngines } from './hosted/foreign-engines.js';
export type { HostProblem } from './hosted/host-problem.js';
export { isPublished, transferImage } from './hosted/image-transfer.js';
export { allowlistRisk, type Inventory, readInventory, savedTableRisks, unnamedUsersRisk } from './hosted/inventory.js';
export { HostedMachine } from './hosted/machine.js';
export { HostedNode, type NodeOnHost, nodesOnHost } from './hosted/node.js';
export { blockedSources } from './hosted/reachability.js';
export {
  architectureOfProcessor,
  assertDiskReady,
  assertHostReady,
  hostProblems,
} from './hosted/requirements.js';
export { ServerSystem } from './hosted/server-system.js';
export { missingNft, ServicesNode, tunnelScript } from './hosted/services.js';
export { HostShell, isAbsent } from './hosted/shell.js';
export type { ImageFile } from './hosted/staging.js';
export { swapRisks } from './hosted/swap.js';
export { LocalDriver } from './local-driver.js';
export { machineAuditFile, machineLogs } from './machine-logs.js';
export { type MachineRecord, type MachineSpec, newMachineId } from './machine-record.js';
export { nspawnBuilders } from './nspawn/builders.js';
export { assertMachinesPossible, machineProblem } from './nspawn/requirements.js';
export { markMachine } from './process/record-files.js';
export { unrecordedMachines } from './process/reservation.js';
