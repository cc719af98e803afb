import { relative } from 'node:path';
import type { ClusterSpec } from '../../cluster/index.js';
import { findProjectDir, sharedStateOf } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { unnamedServers } from '../../operations/health/checks/endpoint.js';
import { readStack } from '../../operations/store/stack.js';
import { PORTS, REHEARSAL_SUFFIX } from '../../schema/index.js';
import { DiskStore } from '../../state/index.js';
import { administratorsStack } from '../../terraform/configuration-stacks.js';
import type { StackPlan } from '../../terraform/stack-plan.js';
import { deployed } from '../day-two.js';
import { bootstrapRecipe, holdingOf, rootTokenRecipe } from '../keys/recipes.js';
import { manualDirOf } from '../manual.js';

/** What an operator needs after the first successful deploy: a login, and a list of what to back up. */
export async function firstSteps(
  { cwd, env }: Pick<CommandIO, 'cwd' | 'env'>,
  name: string,
  plan: Pick<StackPlan, 'dir' | 'configurationFile'>,
  isLab: boolean,
  hasSetUp = false,
): Promise<readonly string[]> {
  const { environment, spec } = await deployed(cwd, name);
  const holding = spec.custody.type === 'lab' ? undefined : await holdingOf(env, environment, spec);
  const shown = (location: string) => (location.startsWith(`${cwd}/`) ? relative(cwd, location) : location);
  const token = holding
    ? [
        ...rootTokenRecipe(name, holding),
        'It is a root token: set up your own logins with it, then revoke it.',
        'For named administrators instead, see node_modules/quorate/docs/guides/administrators.md.',
      ]
    : [`\`export VAULT_TOKEN=$(npx quorate login ${name})\``];
  const [title, steps] =
    holding && administratorsStack(findProjectDir(cwd), name)
      ? ['Create the first administrator, and log in:', bootstrapRecipe(name, holding)]
      : ['Get the first admin token:', token];
  const login = [`\n${title}`, ...steps.map((line) => `  ${line}`)];
  // A local copy is thrown away.
  if (name.endsWith(REHEARSAL_SUFFIX)) return login;
  // The set-up of an operations host ends with its own list.
  if (hasSetUp) return [...clientAddresses(spec), ...login];
  const { state: backend } = readStack({ ...plan, name });
  const stateFile = typeof backend === 'object' ? backend.file : undefined;
  const state = stateFile ?? sharedStateOf(environment.name, environment.paths)?.location ?? "in the stack's backend";
  const isLocal = environment.store instanceof DiskStore;
  const backups = [
    `store        ${shown(environment.store.location)} (secret: it holds the deploy credentials)`,
    `state        ${shown(state)}`,
    ...(holding?.keyFile ? [`private key  ${holding.keyFile} (keep it apart from the rest)`] : []),
    ...(holding ? [`key shares   \`npx quorate keys export ${name} --to shares\`, for their holders`] : []),
    `snapshots    \`npx quorate snapshot take ${name}\`, \`npx quorate snapshot pull ${name} latest --to snapshots\``,
  ];
  return [
    ...clientAddresses(spec),
    ...login,
    `\nBack up (${manualDirOf(cwd)}/guides/restore.md):`,
    ...backups.map((line) => `  ${line}`),
    ...(isLab || !(isLocal || stateFile) ? [] : sharing(name, isLocal ? 'store' : 'Terraform state')),
  ];
}

/** Without an endpoint, the output `address` is that of a single server. */
function clientAddresses(spec: ClusterSpec): readonly string[] {
  const addresses = unnamedServers(spec);
  if (addresses.length === 0) return [];
  return [
    '\nEvery server takes clients:',
    ...addresses.map((address) => `  https://${address}:${spec.port ?? PORTS.api}`),
    'A client that knows only one fails while that server is down. Give them one DNS name:',
    ...addresses.map((address) => `  vault.example.com.  60  IN  A  ${address}`),
    "  Then add `entry: Entry.at('vault.example.com')` to the platform's options, and deploy",
    '  (node_modules/quorate/docs/guides/client-endpoint.md).',
  ];
}

function sharing(name: string, what: string): readonly string[] {
  return [
    `\nThe ${what} of ${name} exists only on this workstation. Share it (node_modules/quorate/docs/guides/team.md):`,
    `  npx quorate store move ${name} --ssh HOST:/PATH    # or --bucket BUCKET --state-bucket BUCKET`,
  ];
}
