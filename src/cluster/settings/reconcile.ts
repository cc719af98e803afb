import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { certificateRoles, policyDocuments, type Signer } from '../../custody/index.js';
import {
  AUDIT_DEVICE,
  auditDifference,
  type EngineClient,
  EngineError,
  engineCapabilities,
  mendAudit,
} from '../../engine/index.js';
import { hasSecondary, QuorateError } from '../../schema/index.js';
import { type EnvironmentStore, encodeJson, readDocument } from '../../state/index.js';
import type { ClusterAccess } from '../access.js';
import { type ClusterSpec, membersOf } from '../spec/cluster-spec.js';
import { auditSocketSetting } from './audit-sockets.js';
import { authSetting, formerAuth } from './auth-methods.js';
import { issuerSettings } from './issuer.js';
import { needingPlugin, pluginSettings } from './plugins.js';
import { formerPolicy, policySetting } from './policies.js';
import { renewalSettings } from './renewals.js';
import { loginMount, nodesRoleSetting, roleSetting } from './roles.js';
import { differencesOf, mend, type Setting } from './setting.js';

/** What the settings of a cluster depend on. */
interface SettingsContext {
  readonly access: Pick<ClusterAccess, 'store' | 'signer'>;
  readonly spec: ClusterSpec;
  /** Leaves out all but Quorate's own settings. @default false */
  readonly isRepair?: boolean;
}

/** How the engine differs from what is declared. Changes nothing. @param hidden see {@link differencesOf} */
export async function compareSettings(
  { access, spec, isRepair }: SettingsContext,
  engine: EngineClient,
  hidden?: string | null,
): Promise<readonly string[]> {
  const reach = both(declaredBy(spec), await readDeclared(access.store));
  return await differencesOf(engine, await settingsOf(spec, access.signer, reach, isRepair), hidden);
}

/**
 * Corrects the engine's settings where they differ from the declared ones, and checks the result. Names are recorded
 * before they are written to the engine, and dropped after they are removed there, so that this can be interrupted at
 * any point.
 *
 * @param report called with every difference when it is corrected
 * @throws QuorateError `QRT-SETTINGS` when the engine still differs afterwards, `QRT-CONFIGURE-REFUSED` when it does
 * not let this client change its settings
 */
export async function keepSettings(
  context: SettingsContext,
  engine: EngineClient,
  report: (difference: string) => void,
): Promise<void> {
  const { access, spec, isRepair } = context;
  const reach = both(declaredBy(spec), await readDeclared(access.store));
  const declared = isRepair ? reach : declaredBy(spec);
  try {
    await writeDeclared(access.store, reach);
    await mend(engine, await settingsOf(spec, access.signer, reach, isRepair), report);
    // The policy of `configure` itself loses the names that were removed, but only after their removal.
    if (!isDeepStrictEqual(reach, declared))
      await mend(engine, await settingsOf(spec, access.signer, declared), report);
    await writeDeclared(access.store, declared);
  } catch (error) {
    throw error instanceof EngineError && error.status === 403 ? refused(spec, error) : error;
  }
  const left = await differencesOf(engine, await settingsOf(spec, access.signer, declared, isRepair));
  if (left.length > 0) throw notKept(spec, left);
}

/** The engine refuses `configure` the login or a change. Only the share holders can correct that. */
export function refused({ environment }: ClusterSpec, cause: EngineError): QuorateError {
  return new QuorateError(
    'QRT-CONFIGURE-REFUSED',
    `the engine of ${environment} does not let the role configure change its settings: ${cause.message}`,
    `Its policy or its login was changed manually. The share holders generate a root token (\`quorate keys root ${environment}\`); ` +
      `\`quorate configure ${environment} --root\` takes it on standard input, repairs the settings, and revokes it.`,
    { cause },
  );
}

function notKept({ environment }: ClusterSpec, left: readonly string[]): QuorateError {
  return new QuorateError(
    'QRT-SETTINGS',
    `the settings of the engine of ${environment} were written, but still differ from the stack: ${left.join('; ')}`,
    'Check in the audit log whether somebody else changes them, then run the command again.',
  );
}

/**
 * All settings that are kept on a cluster's engine, in the order in which they are corrected: first the audit log, then
 * what lets the role `configure` change the rest.
 *
 * @param reach names of the user's policies and auth methods that `configure` may change: those declared now or before
 * @param onlyOwn leaves out what the members do not need
 */
export async function settingsOf(
  spec: ClusterSpec,
  signer: Signer,
  reach: Declared,
  onlyOwn = false,
): Promise<readonly Setting[]> {
  const authorities = await signer.authorities();
  const selection = { admin: spec.custody.type === 'lab' };
  const plugins = spec.image_plugins ?? [];
  const own = policyDocuments(selection, { ...reach, plugins, followers: hasSecondary(Object.keys(spec.members)) });
  const nodes = membersOf(spec).map(({ machine_id }) => machine_id);
  const ours = ({ name }: { readonly name: string }) => name === 'quorate-configure';
  return [
    auditSetting(spec),
    ...[...own.filter(ours), ...own.filter((one) => !ours(one))].map(({ name, policy }) => policySetting(name, policy)),
    loginMount,
    ...certificateRoles(authorities, selection).map((role) =>
      role.name === 'agent' ? nodesRoleSetting(role, nodes) : roleSetting(role),
    ),
    ...(await renewalSettings(spec, signer)),
    ...(onlyOwn ? [] : userSettings(spec, reach)),
  ];
}

function userSettings(spec: ClusterSpec, reach: Declared): readonly Setting[] {
  return [
    auditSocketSetting(spec),
    ...policySettings(spec),
    ...issuerSettings(spec),
    ...pluginSettings(spec),
    ...authSettings(spec),
    ...reach.policies.filter((name) => !(name in spec.policies)).map(formerPolicy),
    ...reach.auth_methods.filter((path) => !(path in spec.auth_methods)).map(formerAuth),
  ];
}

function policySettings({ policies }: ClusterSpec): readonly Setting[] {
  return Object.entries(policies).map(([name, policy]) => policySetting(name, policy));
}

function authSettings(spec: ClusterSpec): readonly Setting[] {
  return Object.entries(spec.auth_methods).map(([path, method]) => {
    const isPlugin = spec.image_plugins?.some(({ type, name }) => type === 'auth' && name === method.type);
    return isPlugin ? needingPlugin(spec, authSetting(path, method)) : authSetting(path, method);
  });
}

/** The audit log comes first, so that it has every change after it. */
function auditSetting(spec: ClusterSpec): Setting {
  const byApi = engineCapabilities(spec.engine).auditByApi;
  return {
    what: `audit device ${AUDIT_DEVICE.path}`,
    differs: (engine) => auditDifference(engine, byApi),
    mend: (engine) => mendAudit(engine, byApi),
  };
}

const DECLARED_KEY = 'cluster/declared';

const declared = z.object({ policies: z.array(z.string()), auth_methods: z.array(z.string()) });
/** Names of what the stack has declared on the engine. Only these are removed there when they leave the stack. */
type Declared = z.infer<typeof declared>;

export async function readDeclared(store: EnvironmentStore): Promise<Declared> {
  return (await readDocument(store, DECLARED_KEY, declared)) ?? { policies: [], auth_methods: [] };
}

async function writeDeclared(store: EnvironmentStore, names: Declared): Promise<void> {
  await store.put(DECLARED_KEY, encodeJson(names));
}

function declaredBy({ policies, auth_methods }: ClusterSpec): Declared {
  return { policies: Object.keys(policies).toSorted(), auth_methods: Object.keys(auth_methods).toSorted() };
}

/** All names that are in one or the other. */
function both(left: Declared, right: Declared): Declared {
  const union = (a: readonly string[], b: readonly string[]) => [...new Set([...a, ...b])].toSorted();
  return { policies: union(left.policies, right.policies), auth_methods: union(left.auth_methods, right.auth_methods) };
}
