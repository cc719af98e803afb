// From key shares to named administrators. Terraform creates them; only their passwords are written here.
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import type { TurnShares } from '../../cluster/index.js';
import { findProjectDir } from '../../environment/index.js';
import { textOf } from '../../lib/index.js';
import {
  ADMINISTRATORS,
  administratorNames,
  administratorsFile,
  hasCode,
  onCode,
  QuorateError,
} from '../../schema/index.js';
import { applyPlan, LinesView } from '../../terraform/apply.js';
import { administratorsStack } from '../../terraform/configuration-stacks.js';
import { changesIn } from '../../terraform/plan-changes.js';
import { planStack, type StackPlan } from '../../terraform/stack-plan.js';
import { synthesise } from '../../terraform/synthesis.js';
import { findLostObjects } from '../configuration/lost-objects.js';
import { configurationProblem } from '../deploy/configuration-check.js';
import { holdingOf, rootRevocationRecipe } from '../keys/recipes.js';
import { personalShares, type ShareSource } from '../unseal/own-shares.js';
import { ownerOf, storeToken } from './own-token.js';
import { logInWithPassword, newPasswords, writePassword } from './passwords.js';
import type { Session } from './session.js';
import { TemporaryRoot } from './temporary-root.js';
import { exportedToken } from './token-origin.js';

const GUIDE = 'node_modules/quorate/docs/guides/administrators.md';
/** The users depend on everything else that their logins need. */
const USERS = `vault_generic_endpoint.${ADMINISTRATORS.resource}`;

/**
 * Creates administrators, or gives them new passwords, and logs the first one in. Can be repeated.
 *
 * @param source of the passwords; without it, the terminal asks
 * @throws QuorateError `QRT-ADMINISTRATORS`, `QRT-PASSWORD`, `QRT-POLICY-EXISTS`, and the errors of shares and of planning
 */
export async function bootstrap(
  session: Session,
  users: readonly string[],
  shares: ShareSource,
  source?: string,
): Promise<void> {
  const { io, name, environment, spec, env } = session;
  const stack = await stackOf(session);
  // Nobody should give a share for a cluster that this workstation cannot use.
  await session.client.health();
  const temporary = new TemporaryRoot(session);
  const { variable, token: exported } = (await exportedToken(io, session)) ?? {};
  const found = (await temporary.find()) ?? ((await ownerOf(session, exported))?.isRoot ? exported : undefined);
  const holding = await holdingOf(env, environment, spec);
  // The only holder needs no pipe, and a script may have left one open.
  const ignoresInput = source === '-' || (holding.threshold === 1 && holding.keyFile !== undefined);
  const share = found ? null : await shareOf(session, shares, ignoresInput);
  // Of several holders, only the last one is asked.
  const known = source !== undefined || holding.threshold === 1 ? await newPasswords(io, users, source) : undefined;
  const root = found ?? (await temporary.generate(share));
  if (root === undefined) return;

  let token: string;
  try {
    const passwords = known ?? (await newPasswords(io, users, source));
    await addToList(session, users);
    await deployUsers(session, stack, users, root);
    token = await verifiedLogin(session, passwords, root);
  } catch (error) {
    if (root !== exported)
      io.note(`A root token stays in ${temporary.file} for up to an hour: until then, a repeat needs no shares.`);
    throw error;
  }
  // Applications may use children of the caller's own token, which would be revoked with it.
  if (root === exported) io.note(`${rootRevocationRecipe(variable)}\nThen unset ${variable}.`);
  else await temporary.discard(root).then(() => io.note('The root token is revoked.'));
  await storeToken(session, token);
  io.note(`You are logged in to ${name} as ${users[0]}. Commit ${administratorsFile(name)}.

Next (${GUIDE}):
  npx quorate exec ${name} -- npx quorate deploy ${stack}${spec.settings.ui ? `\n  npx quorate connect ${name}    # the web UI` : ''}`);
}

async function stackOf({ io, name }: Session): Promise<string> {
  const find = () => administratorsStack(findProjectDir(io.cwd), name);
  const stack = find() ?? (await synthesise(io.cwd, name, io).then(find));
  if (stack !== undefined) return stack;
  throw failure(`no stack declares the administrators of ${name}`, `Add one: ${GUIDE}#add-the-stack-to-a-project.`);
}

async function shareOf(
  { environment, spec }: Session,
  source: ShareSource,
  isInputTaken: boolean,
): Promise<TurnShares> {
  if (!isInputTaken) return await personalShares(source, { environment, spec });
  return await personalShares({ ...source, stdin: Readable.from([]) }, { environment, spec }).catch(
    (error: unknown) => {
      if (!hasCode(error, 'QRT-WRONG-SHARE')) throw error;
      throw new QuorateError('QRT-PASSWORD', 'standard input is needed for your share', 'Use password=@FILE.');
    },
  );
}

async function addToList({ io, name }: Session, users: readonly string[]): Promise<void> {
  const file = join(findProjectDir(io.cwd), administratorsFile(name));
  const header = `# Administrators of ${name}, one per line: ${GUIDE}`;
  const text = await readFile(file).then(textOf, onCode(header, 'ENOENT'));
  const missing = users.filter((user) => !administratorNames(text).includes(user));
  if (missing.length === 0) return;
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, [text.trimEnd(), ...missing, ''].join(text.includes('\r\n') ? '\r\n' : '\n'));
}

/** Applies only the administrators. The rest of the stack waits for a reviewed deploy under a person's name. */
async function deployUsers(session: Session, stack: string, users: readonly string[], root: string) {
  const io = { ...session.io, env: { ...session.env, VAULT_TOKEN: root } };
  io.note(`Deploying the administrators of ${stack}`);
  const plan = await planUsers(io, stack);
  try {
    const again = 'Correct the cause, and run the command again.';
    if (plan.complaint !== null) throw failure(plan.complaint, again);
    assertOnlyAdds(plan.json, session.name, users);
    const problem = await configurationProblem(io, plan);
    if (problem) throw problem;
    const applied = await applyPlan(plan, new LinesView(io.note), () => undefined);
    if (!applied.succeeded) throw failure(`${stack} failed:\n${applied.errors.join('\n') || applied.log}`, again);
  } finally {
    plan.dispose();
  }
}

/** If the stack's state is lost, it first gets the listed administrators back. */
async function planUsers(io: Session['io'], stack: string): Promise<StackPlan> {
  const plan = () => planStack(stack, { ...io, targets: [USERS] });
  const first = await plan();
  const lost = await findLostObjects(io, first, 'bootstrap').catch((error: unknown) => {
    first.dispose();
    throw error;
  });
  if (!lost) return first;
  io.note(lost.text);
  await lost.import().finally(first.dispose);
  return await plan();
}

function assertOnlyAdds(plan: unknown, name: string, users: readonly string[]): void {
  const changes = changesIn(plan);
  const missing = users.find((user) => !changes.some(({ address }) => address === `${USERS}["${user}"]`));
  if (missing)
    throw failure(`the stack does not list ${missing}`, `Give it \`administrators: administratorsOf('${name}')\`.`);
  const deleted = changes.find(({ change }) => change.actions.includes('delete'));
  if (!deleted) return;
  throw failure(
    `the stack would destroy ${deleted.address} without a review`,
    `List all current administrators in ${administratorsFile(name)}, and remove them with a deploy afterwards.`,
  );
}

/** Sets each password and logs in with it. Returns the token of the first user. */
async function verifiedLogin(session: Session, passwords: ReadonlyMap<string, string>, root: string): Promise<string> {
  const { client, io } = session;
  let first = '';
  for (const [user, password] of passwords) {
    await writePassword(client.withToken(root), user, password);
    const token = await logInWithPassword(client, user, password);
    // Only a token with sudo may read this.
    await client.withToken(token).read('sys/audit');
    io.note(`The login of ${user} works.`);
    if (first) await client.withToken(token).token.revokeSelf();
    first ||= token;
  }
  return first;
}

function failure(message: string, fix: string): QuorateError {
  return new QuorateError('QRT-ADMINISTRATORS', message, fix);
}
