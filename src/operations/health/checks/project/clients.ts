// Whether nodes on their servers' own addresses serve whom the servers' firewalls admit, and whether what depended on an
// adopted installation still works.
import { type ClusterSpec, type InPlaceRecord, membersOf, OpStateStore, readSpec } from '../../../../cluster/index.js';
import { SealedStore } from '../../../../custody/index.js';
import { HostShell, isAbsent, readFirewall } from '../../../../drivers/index.js';
import type { AuditDevice } from '../../../../engine/index.js';
import { type Environment, openEnvironment, withCluster } from '../../../../environment/index.js';
import { reasonOf, visible } from '../../../../schema/index.js';
import { type Dependent, merged, stops } from '../../../adopt/dependents/dependent.js';
import { dependentsOn } from '../../../adopt/dependents/survey.js';
import { readSettings } from '../../../adopt/installation/read.js';
import { clientAccessOf, type PlannedStack, plannedStack } from '../../../adopt/preflight/stack.js';
import type { Check } from '../../check.js';
import { type Finding, ok } from '../../finding.js';
import { failure, onServer, warning } from './problems.js';

/** It does not apply to other stacks. A server without a login is reported by the check of the hosts. */
export const clients: Check<'project'> = {
  name: 'clients',
  observes: 'project',
  run({ configuration, project }) {
    const stack = stackOn(configuration);
    return stack === undefined ? [] : examineServers(stack, project);
  },
};

async function examineServers(stack: PlannedStack, project: string): Promise<Finding[]> {
  const environment = openEnvironment(project, stack.environment);
  const { record, spec } = (await takeoverOf(environment).catch(() => undefined)) ?? {};
  const devices = spec ? await auditDevices(environment, spec).catch((error: unknown) => reasonOf(error)) : {};
  const examine = async (server: PlannedStack['servers'][number], shell: HostShell) => {
    const installation = record?.servers.find(({ ip }) => ip === server.ip);
    const firewall = clientAccessOf(stack, server, await readFirewall(shell), installation?.api);
    const problems = installation ? firewall.problems(stack.access) : firewall.problemsOfNewNode(stack.access);
    const findings = problems.map(({ problem, fix }) =>
      onServer('clients', server.host.address, failure(problem, fix)),
    );
    if (installation === undefined) return { findings, dependents: [] };
    const settings = await readSettings(shell, installation.configPaths, { env: {}, flags: [] });
    const installed = { shell, installation, settings, firewall };
    const dependents = await dependentsOn(installed, stack, typeof devices === 'string' ? {} : devices);
    return { findings, dependents: [[server.host.address, dependents] as const] };
  };
  const examined = await Promise.all(
    stack.servers.map((server) =>
      HostShell.on(server.host, { project }, (shell) => examine(server, shell)).catch((error: unknown) => ({
        findings: isAbsent(error) ? [] : [onServer('clients', server.host.address, unchecked(reasonOf(error)))],
        dependents: [],
      })),
    ),
  );
  const dependents = examined.flatMap((one) => one.dependents);
  return [
    ...examined.flatMap(({ findings }) => findings),
    ...(typeof devices === 'string' ? [{ ...unchecked(devices), label: 'audit devices' }] : []),
    ...(record && dependents.length > 0 ? dependentFindings(record, merged(dependents)) : []),
  ];
}

function stackOn(configuration: unknown): PlannedStack | undefined {
  try {
    return plannedStack(configuration);
  } catch {
    return undefined;
  }
}

function unchecked(reason: string): Finding {
  return warning(`could not be checked: ${reason}`, 'Correct that, and run this command again.');
}

/** Undefined unless the nodes have taken a cluster over in place. Other checks report a store that cannot be read. */
async function takeoverOf({ store }: Environment) {
  const [{ inPlace: record, joining }, spec] = [await new OpStateStore(store).read(), await readSpec(store)];
  if (!record || !spec || joining !== null) return undefined;
  return (await new SealedStore(store, spec.name).read())?.state === 'confirmed' ? { record, spec } : undefined;
}

function auditDevices(environment: Environment, spec: ClusterSpec): Promise<Readonly<Record<string, AuditDevice>>> {
  return withCluster(environment, spec, ({ logins }) => {
    const list = async (address: string) => await (await logins.as('configure', address)).audit.list();
    return Promise.any(membersOf(spec).map(({ address }) => list(address))).catch(({ errors }: AggregateError) =>
      Promise.reject(errors[0]),
    );
  });
}

function dependentFindings({ allowedStops = [] }: InPlaceRecord, all: readonly Dependent[]): Finding[] {
  const label = 'old installation';
  const stopped = all.filter((one) => stops(one) && !allowedStops.includes(one.id));
  if (stopped.length === 0) return [{ ...ok('nothing that depended on it has stopped unconfirmed'), label }];
  return stopped.map(({ name, outcome, fix = '' }) => ({ ...warning(visible(`${name} ${outcome}`), fix), label }));
}

export const CHECKS = [clients];
