import type { Check } from '../../check.js';
import { account } from './account.js';
import { administrators } from './administrators.js';
import { clients } from './clients.js';
import { engineSupport } from './engine-support.js';
import { hosts } from './hosts.js';
import { issuers } from './issuers.js';
import { loadBalancer } from './load-balancer.js';
import { machines, sandbox } from './namespaces.js';
import { outsideHosts } from './outside-hosts.js';
import { service } from './service.js';
import { stack, store } from './stack.js';
import { terraform, terraformConfiguration } from './terraform.js';
import { disk, engines, go, nodeJs, platform, socketDirectory } from './workstation.js';

/** The checks of what a deploy needs, and of what only the stack can tell. */
export const PROJECT_CHECKS: readonly Check<'project'>[] = [
  platform,
  nodeJs,
  terraform,
  terraformConfiguration,
  disk,
  socketDirectory,
  go,
  engines,
  engineSupport,
  loadBalancer,
  machines,
  sandbox,
  account,
  store,
  hosts,
  outsideHosts,
  clients,
  stack,
  issuers,
  service,
  administrators,
];
