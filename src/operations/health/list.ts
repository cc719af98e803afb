import type { AnyCheck } from './check.js';
import { audit, auditDevices } from './checks/audit.js';
import { background } from './checks/background.js';
import { currentStore, killedDeploy, oldAgents } from './checks/blockers.js';
import { authorities, certificates } from './checks/certificates.js';
import { clocks } from './checks/clocks.js';
import { dates } from './checks/dates.js';
import { disks } from './checks/disks.js';
import { endpoint } from './checks/endpoint.js';
import { engineRelease } from './checks/engine-release.js';
import { leader } from './checks/leader.js';
import { namespaces, nodeUrls } from './checks/mounts.js';
import { clients, peers } from './checks/network.js';
import { nodes } from './checks/nodes.js';
import { operations } from './checks/operations.js';
import { PROJECT_CHECKS } from './checks/project/list.js';
import { quorum } from './checks/quorum.js';
import { keys, recovery } from './checks/recovery.js';
import { replication } from './checks/replication.js';
import { sealServer, sealWrapping } from './checks/seal.js';
import { servers } from './checks/servers.js';
import { login, settings } from './checks/settings.js';
import { snapshots } from './checks/snapshots.js';
import { elections, restarts } from './checks/stability.js';
import { systems } from './checks/systems.js';
import { takeover } from './checks/takeover.js';
import { tolerance } from './checks/tolerance.js';

/** Every check, in the order in which to fix what they find. */
export const CHECKS: readonly AnyCheck[] = [
  ...PROJECT_CHECKS,
  currentStore,
  killedDeploy,
  oldAgents,
  operations,
  quorum,
  leader,
  servers,
  nodes,
  replication,
  audit,
  tolerance,
  endpoint,
  sealServer,
  certificates,
  sealWrapping,
  disks,
  clocks,
  snapshots,
  // What the checks above find explains why a deploy is needed, and why a login fails.
  settings,
  takeover,
  namespaces,
  login,
  authorities,
  background,
  peers,
  clients(),
  restarts,
  elections,
  auditDevices,
  keys,
  nodeUrls,
  systems,
  dates,
  engineRelease,
  recovery,
];
