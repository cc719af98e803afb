import type { HostsSite } from '../../../schema/index.js';
import type { SetUp } from '../../platform.js';
import { backupServer } from './backup-server.js';
import { openAccounts, serversOf } from './personal-accounts.js';
import { remainsOnServers } from './remains.js';
import { OperationsHost } from './service-host.js';

/** Only nodes that run as services can have an operations host. */
export function setUpOn({ services }: HostsSite): SetUp {
  return {
    serviceMachine: services ? (context, placement) => new OperationsHost(context, placement) : null,
    backupPlace: backupServer,
    remains: remainsOnServers,
    openAccounts: async (context, names, service) => openAccounts(context, await serversOf(context, service), names),
  };
}
