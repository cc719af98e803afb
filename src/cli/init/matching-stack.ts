// The parts of a stack that match the Vault or OpenBao that runs on its servers.
import { releaseName } from '../../engine/index.js';
import { stops } from '../../operations/adopt/dependents/dependent.js';
import { configuredDependents, loopbackListenerOf } from '../../operations/adopt/dependents/listeners.js';
import { carryOver, leftBehind } from '../../operations/adopt/installation/carry-over.js';
import type { Discovery } from '../../operations/adopt/installation/read.js';
import { assertAlike } from '../../operations/adopt/installation/refusals.js';
import {
  auditFilePath,
  type EngineOptions,
  needsSealPlugin,
  PORTS,
  type SealType,
  sealNamed,
  visible,
} from '../../schema/index.js';
import { type ListedServer, matchingListener } from './matching-listener.js';
import { propertiesOf, sourceOf } from './source.js';

/** Texts are TypeScript, unless they are for the terminal. */
export interface Match {
  readonly engine: string;
  /** Further properties of each server, of the platform, and of the cluster. */
  readonly hosts: readonly object[];
  readonly platform: readonly string[];
  readonly cluster: readonly string[];
  readonly files: Readonly<Record<string, string>>;
  /** For the terminal: what was found and not carried over, and what to do before the takeover. */
  readonly report: readonly string[];
  readonly todo: readonly string[];
}

const FACTORIES: Readonly<Record<string, string>> = {
  shamir: 'shamir',
  transit: 'transit',
  static: 'static',
  peers: 'peers',
  pkcs11: 'pkcs11',
  awskms: 'awsKms',
  azurekeyvault: 'azureKeyVault',
  gcpckms: 'gcpCkms',
} satisfies Record<SealType, string>;

/** Takes the place of a managed identity, which a node cannot use. */
const APPLICATION_ID = 'APPLICATION-ID';

/**
 * @returns undefined if no server runs one
 * @throws QuorateError `QRT-ADOPT` when the servers differ in release, seal or listener
 */
export function matchOf(servers: readonly ListedServer[]): Match | undefined {
  const running = servers.flatMap(({ address, found }) => (found ? { address, ...found } : []));
  const [first] = running;
  if (first === undefined) return undefined;
  assertAlike(running);
  const { engine, seal, api, unit } = first.installation;
  const { options, cluster } = carryOver(first);
  const listener = matchingListener(servers, first.installation);
  const written = [...new Set(running.flatMap(({ installation }) => installation.auditFiles))];
  const auditFiles = written.filter((file) => auditFilePath.safeParse(file).success);
  const loopbackListener = loopbackListenerOf(first.settings);
  const ending = running.flatMap(({ settings }) => configuredDependents(settings, loopbackListener)).filter(stops);
  const left = [
    ...new Set(ending.map(({ name, outcome }) => visible(`${name}: it ${outcome}`))),
    ...leftBehind(running.map((one) => [one.address, carryOver(one)])).map(([name, reason]) => `${name}: ${reason}`),
    ...written.flatMap((file) =>
      auditFiles.includes(file) ? [] : `the audit log ${visible(file)}: nodes cannot write there`,
    ),
  ];
  const given = Object.keys(options).length > 0 ? `, ${sourceOf(propsOf(options))}` : '';
  return {
    ...listener,
    engine: `Engine.${engine.name}(${sourceOf(engine.version)}${given})`,
    platform: [
      ...listener.platform,
      ...(loopbackListener ? ['// Local clients keep this listener.', ...propertiesOf({ loopbackListener })] : []),
      ...(auditFiles.length > 0 ? ['// These audit logs continue.', ...propertiesOf({ auditFiles })] : []),
    ],
    cluster: [
      ...listener.cluster,
      ...propertiesOf({ ...(api.port !== PORTS.api && { port: api.port }), ...cluster }),
      '// Keep version and seal until the takeover is complete.',
      ...sealLines(first),
    ],
    report: [
      `\nFound ${releaseName(engine)} (${unit}, seal ${seal}) on ${running.map(({ address }) => address).join(', ')}. Nothing was changed there.`,
      left.length > 0
        ? 'Not carried over to stacks/prod.ts:'
        : 'All of its settings are carried over to stacks/prod.ts.',
      ...left.map((line) => `  ${line}`),
    ],
    todo: [...listener.todo, ...credentialsTodo(first)],
  };
}

function sealLines({ installation: { engine, seal: type }, seal: { options, secret } }: Discovery): string[] {
  if (type === 'shamir') return ['seal: Seal.shamir(),'];
  const { kms_key_id, environment, ...others } = options;
  const hasCredentials = type !== 'static' && (type !== 'awskms' || secret !== undefined);
  const props = camelCased({
    key_id: kms_key_id,
    ...others,
    ...(type === 'azurekeyvault' && secret === undefined && { client_id: APPLICATION_ID }),
    environment: environment?.toUpperCase(),
    ...(hasCredentials && { credentials_id: '1' }),
  });
  const plugins = [{ name: type, version: type === 'awskms' ? 'v0.1.1' : 'v0.1.0' }];
  return [
    ...(secret ? ["// The takeover copies the seal's secret from the servers to the environment's store."] : []),
    `seal: Seal.${FACTORIES[type] ?? type}(${sourceOf(props)}),`,
    ...(needsSealPlugin(engine, type) ? propertiesOf({ image: { plugins } }) : []),
  ];
}

/** Only on AWS can a node on an existing server use the machine's identity. */
function credentialsTodo({ installation: { seal: type }, seal }: Discovery): string[] {
  const holds = sealNamed(type)?.secret?.holds;
  if (holds === undefined || seal.secret !== undefined || type === 'awskms') return [];
  const application = `in stacks/prod.ts, replace ${APPLICATION_ID} with the ID of an application that may use the seal's key`;
  return [
    ...(type === 'azurekeyvault' ? [application] : []),
    `store ${holds} for the seal: quorate keys credentials prod --id 1 < FILE`,
  ];
}

function propsOf({ configuration, response_headers, ...options }: EngineOptions): object {
  return {
    ...camelCased(options),
    responseHeaders: response_headers,
    configuration: configuration && JSON.parse(configuration),
  };
}

/** Attributes as the properties of constructs, which take periods as text. */
function camelCased(attributes: object): object {
  const entries = Object.entries(attributes).map(([name, value]) => {
    const nested = typeof value === 'object' && !Array.isArray(value) ? camelCased(value) : value;
    const period = () => (value % 3600 === 0 ? `${value / 3600}h` : `${value}s`);
    const property = name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
    return [property, /(ttl|duration|reset)$/.test(name) ? period() : nested];
  });
  return Object.fromEntries(entries);
}
