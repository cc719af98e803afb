// What becomes of an installation's further listeners and of its service registration.
import { type LoopbackListener, loopbackListener } from '../../../schema/index.js';
import { isLoopback, isTrue, type OtherListener, type Settings } from '../installation/settings.js';
import type { Dependent } from './dependent.js';

/** What a node's listener on loopback has of its own. */
const OWN_ATTRIBUTES = /^(address|cluster_address|tls_(?!require_and_verify).*)$/;

/** The listener in the terms of a stack; undefined if a node cannot have it. */
function asLoopback({ type, address, port, attributes }: OtherListener, settings: Settings) {
  if (type !== 'tcp' || !/^(127\.|localhost:)/.test(address)) return undefined;
  const tls = !isTrue(attributes['tls_disable']);
  if (tls && attributes['tls_cert_file'] !== settings.get('listener.tcp.tls_cert_file')) return undefined;
  return loopbackListener.safeParse({ port, tls }).data;
}

/** A node takes the clients' port on all addresses of its server. */
function isLikeMain({ type, address, port, attributes }: OtherListener, settings: Settings): boolean {
  const isSame = (name: string) => attributes[name] === settings.get(`listener.tcp.${name}`);
  return (
    type === 'tcp' &&
    port === settings.port &&
    !address.startsWith('[') &&
    isSame('tls_cert_file') &&
    isTrue(attributes['tls_disable']) === isTrue(settings.get('listener.tcp.tls_disable'))
  );
}

/** The `loopbackListener` that a stack needs for this installation, if any. */
export function loopbackListenerOf(settings: Settings): LoopbackListener | undefined {
  const needing = settings.otherListeners.filter((listener) => !isLikeMain(listener, settings));
  return needing.map((listener) => asLoopback(listener, settings)).find(Boolean);
}

/** @param declared the stack's `loopbackListener` */
export function configuredDependents(settings: Settings, declared: LoopbackListener | undefined): Dependent[] {
  const listeners = settings.otherListeners.map((listener) => ({
    id: `listener:${listener.type === 'tcp' ? listener.port : listener.address}`,
    name: `the listener on ${listener.address}`,
    ...outcomeOf(listener, settings, declared),
  }));
  const registries = settings.all.flatMap(({ path: [name, type = ''] }) =>
    name === 'service_registration' ? type : [],
  );
  const registrations = [...new Set(registries)].map((type) => ({
    id: 'service-registration',
    name: `the service registration in ${type}`,
    outcome: 'ends, so clients that find the cluster there lose it',
    fix: 'Register the servers there with a check of /v1/sys/health, and remove the stanza.',
  }));
  return [...listeners, ...registrations];
}

function outcomeOf(
  listener: OtherListener,
  settings: Settings,
  declared: LoopbackListener | undefined,
): Pick<Dependent, 'outcome' | 'fix'> {
  const needed = asLoopback(listener, settings);
  const isDeclared = needed !== undefined && needed.port === declared?.port && needed.tls === declared.tls;
  if (!isDeclared && !isLikeMain(listener, settings)) {
    const fix =
      needed && !declared
        ? `Add loopbackListener: { port: ${needed.port}${needed.tls ? ', tls: true' : ''} } to Platform.hosts.`
        : `Move its clients to port ${settings.port}${isLoopback(listener.address) ? ', or to one IPv4 listener on loopback' : ''}.`;
    return { outcome: 'closes', fix };
  }
  const lost = Object.entries(listener.attributes).flatMap(([name, value]) =>
    name === '' || OWN_ATTRIBUTES.test(name) || settings.get(`listener.tcp.${name}`) === value ? [] : name,
  );
  if (lost.length === 0) return { outcome: 'continues' };
  return {
    outcome: `continues without ${lost.join(', ')}`,
    fix: "All listeners of a node have the same options: set these in the engine's options if they suit every client.",
  };
}
