import { readSpec } from '../../cluster/index.js';
import { openEnvironment } from '../../environment/index.js';
import { isOverdue, type LastCheck, readLastCheck } from '../../operations/health/last-check.js';
import { isRemote } from '../../platforms/index.js';
import { accountName, deployCommand, reasonOf } from '../../schema/index.js';
import { outsideHostsIn, serversIn } from '../host-logins.js';
import { type Finding, ok, type Surroundings, warn } from './finding.js';

/** Whether a service watches the cluster, and can tell anybody. Empty for a lab. */
export async function checkService({ project, environment: name, configuration }: Surroundings): Promise<Finding[]> {
  if (name === null) return [];
  const isDeclared = outsideHostsIn(configuration).operations !== undefined;
  const onServers = serversIn(configuration).length > 0;
  const [init, install] = ['npx quorate init --ops USER@HOST', `npx quorate heal ${name} --install`];
  const fix = (options: string) => `Run \`${onServers && name === 'prod' ? init : install}${options}\`.`;
  const restart = isDeclared
    ? `Run \`${deployCommand(name)}\`. For its log, run there: journalctl -u ${accountName('service', name)}`
    : fix('');
  try {
    const environment = openEnvironment(project, name);
    const isDeployed = (await readSpec(environment.store)) !== undefined;
    if (!onServers && !(isDeployed && (await isRemote(environment)))) return [];
    if (isDeclared && !isDeployed) return [ok('service', 'the first deploy installs it')];
    const last = isDeployed ? await readLastCheck(environment.store) : null;
    if (last === null)
      return [warn('service', 'none has checked the cluster: nothing is repaired or reported', restart)];
    const when = `${last.by} last checked the cluster at ${last.when}`;
    return [isOverdue(last, Date.now()) ? warn('service', when, restart) : ok('service', when), ...unheard(last, fix)];
  } catch (error) {
    return [warn('service', `could not be checked: ${reasonOf(error)}`, "Use an operator's access to the store.")];
  }
}

function unheard({ webhook, heartbeat }: LastCheck, fix: (options: string) => string): Finding[] {
  return [
    ...(webhook ? [] : [warn('webhook', 'the service reports problems only in its log', fix(' --webhook-file FILE'))]),
    ...(heartbeat ? [] : [warn('heartbeat', 'nobody is told if the service stops', fix(' --heartbeat-file FILE'))]),
  ];
}
