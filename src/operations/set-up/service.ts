// What the service consists of and how it is tested, on any platform's machine (decision 080).
import { dirname } from 'node:path';
import { storedCredentials } from '../../custody/index.js';
import { locationsOf } from '../../environment/index.js';
import {
  type HostedService,
  type Service,
  type ServiceMachine,
  type ServicePlacement,
  type ServiceSoftware,
  type SetUpContext,
  setUpOfResources,
} from '../../platforms/index.js';
import { QuorateError } from '../../schema/index.js';
import { NETWORK_FILE } from '../../terraform/stack-network.js';
import { outputOf } from '../../terraform/synthesis.js';
import { recordServiceUrl } from '../backup/records.js';
import { isWebUrl } from '../routine/notify.js';
import { imageFiles, packageFiles, programFiles, programsDigest } from './programs.js';

const projectOf = ({ environment }: SetUpContext) => dirname(environment.paths.root);

export async function machineOf(context: SetUpContext, placement: ServicePlacement): Promise<ServiceMachine> {
  const { serviceMachine } = await setUpOfResources();
  if (!serviceMachine) throw new Error('the platform has no machine for the service');
  return serviceMachine(context, placement);
}

/** The project's entries for store and state, each only if it is where this machine keeps them. */
export function movedLocations(context: SetUpContext, machine: ServiceMachine) {
  const { stores, states } = locationsOf(projectOf(context));
  const [store, state] = [stores, states].map(({ [context.environment.name]: one }) =>
    machine.keeps(one) ? one : undefined,
  );
  return { store, state, isComplete: store !== undefined && state !== undefined };
}

/**
 * Installs the service in place of `prior`, and starts it if the store has moved. Can be repeated.
 *
 * @returns whether it runs
 */
export async function installService(
  context: SetUpContext,
  service: HostedService,
  prior: ServicePlacement | null,
): Promise<boolean> {
  const machine = await machineOf(context, service);
  const { isComplete } = movedLocations(context, machine);
  const start = async () => {
    await recordUrls(context, service);
    if (isComplete) await startService(context, service, machine);
  };
  await machine.install(softwareOf(context, service), start, prior);
  return isComplete;
}

export async function recordUrls({ environment }: SetUpContext, { webhook_id, heartbeat_id }: Service): Promise<void> {
  for (const id of [webhook_id, heartbeat_id]) if (id !== null) await recordServiceUrl(environment, id);
}

/** Whether it is as a deploy of this project leaves it. Changes nothing. */
export async function hasService(context: SetUpContext, service: HostedService): Promise<boolean> {
  const machine = await machineOf(context, service);
  return await machine.isInstalled(softwareOf(context, service), movedLocations(context, machine).isComplete);
}

/** Tests and starts the installed service, once the store has moved. @throws QuorateError `QRT-SET-UP` */
export async function startService({ progress }: SetUpContext, service: Service, machine: ServiceMachine) {
  const { environment, webhook_id, webhook_format, heartbeat_id, copies, drill_days } = service;
  const network = [service.proxy, service.ca_certificates].filter(Boolean);
  const check = ['heal', environment, '--check'];
  // It was stopped for new programs, and is needed most when the check fails.
  await machine.resume();
  progress(`checking the cluster from ${machine.name}, as ${machine.user}`);
  await machine.run(check);
  if (webhook_id !== null) {
    const post = async () => progress(await machine.run([...check, ...webhookOptions(service)]));
    await machine.once('webhook-tested', [webhook_id, webhook_format, ...network], post);
  }
  if (heartbeat_id !== null) {
    const ping = async () => progress(await machine.run([...check, ...urlOption(service, 'heartbeat', heartbeat_id)]));
    await machine.once('heartbeat-tested', [heartbeat_id, ...network], ping);
  }
  if (copies !== null && drill_days > 0) {
    const drill = async () => {
      progress('restoring a copy of a snapshot in the sandbox');
      await machine.run(['drill', 'restore', environment, '--from-copy']);
      progress('the copy was restored');
    };
    await machine.once('copy-restored', [copies, ...network], drill);
  }
  await machine.restart();
  progress(`the service runs on ${machine.name}`);
}

function softwareOf(context: SetUpContext, service: Service): ServiceSoftware {
  const { name } = context.environment;
  return {
    args: watchArguments(service),
    digest: async () => programsDigest(await packageFiles(context)),
    programs: (architecture) => programFiles(context, architecture),
    image: (architecture) => imageFiles(context, service.image, architecture),
    settings: async ({ store, state }) => {
      const project = projectFile(context, { stores: { [name]: store }, states: { [name]: state } });
      return { ...(await urlFiles(context.environment, service)), ...networkFile(service), 'cdktf.json': project };
    },
  };
}

/** The service's `cdktf.json`. The configuration of the last deploy has paths that are relative to `output`. */
export function projectFile(context: SetUpContext, quorate: object): string {
  return JSON.stringify({ output: outputOf(projectOf(context)), context: { quorate } });
}

/** The proxy and the CAs, which each of the service's commands reads when it starts. */
export function networkFile({ proxy, ca_certificates, servers }: Service): Record<string, string> {
  const own = servers?.map(({ ip }) => ip) ?? [];
  const network = { proxy: proxy && { ...proxy, except: [...own, ...proxy.except] }, ca_certificates };
  return { [NETWORK_FILE]: JSON.stringify(network) };
}

export function watchArguments(service: Service): string[] {
  const args = ['heal', service.environment, '--watch', '--drill-every', `${service.drill_days}`];
  if (service.copies !== null) args.push('--from-copy');
  args.push(...webhookOptions(service));
  if (service.heartbeat_id !== null) args.push(...urlOption(service, 'heartbeat', service.heartbeat_id));
  if (service.reboot_window !== null) args.push('--reboot', '--window', service.reboot_window);
  if (service.unseal) args.push('--unseal');
  return args;
}

function webhookOptions(service: Service): string[] {
  const { webhook_id: id, webhook_format: format } = service;
  if (id === null) return [];
  return [...urlOption(service, 'webhook', id), ...(format === null ? [] : ['--webhook-format', format])];
}

/** A server gets the URL as a file. In a cloud the files pass through a bucket, so the service reads it from the store. */
function urlOption({ ec2 }: Service, what: 'webhook' | 'heartbeat', id: string): string[] {
  return ec2 ? [`--${what}-id`, id] : [`--${what}-file`, `urls/${what}`];
}

/** The stored URLs, by the names of their files. @throws QuorateError `QRT-NOTIFY` if one is missing */
export async function urlFiles(
  { name, working }: SetUpContext['environment'],
  { webhook_id: webhook, heartbeat_id: heartbeat }: Pick<Service, 'webhook_id' | 'heartbeat_id'>,
): Promise<Record<string, string>> {
  const files: Record<string, string> = {};
  for (const [what, id] of Object.entries({ webhook, heartbeat })) {
    if (id === null) continue;
    const url = (await storedCredentials(working, id))?.trim() ?? '';
    if (!isWebUrl(url)) {
      const fix = `Pass one to \`npx quorate keys credentials ${name} --id ID\` on standard input, and specify that ID as \`${what}Id\`.`;
      throw new QuorateError('QRT-NOTIFY', `the store has no URL under the ID ${id}`, fix);
    }
    files[`urls/${what}`] = url;
  }
  return files;
}
