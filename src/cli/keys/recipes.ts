// Commands for share holders, as they are typed. Each is in backticks, so that a terminal does not break it into lines.
import type { ClusterSpec } from '../../cluster/index.js';
import { personalKeyFile, SealedStore } from '../../custody/index.js';
import type { Environment } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';

/** The people who hold the shares in use. */
export interface Holding {
  readonly holders: number;
  readonly threshold: number;
  /** The private key of one of them, if `quorate init` generated it on this workstation. */
  readonly keyFile: string | undefined;
  /** Whether they keep the shares from before an adoption, so that there is nothing to export. @default false */
  readonly hasPlainShares?: boolean;
}

/** Reads the store, because the stack may specify other holders until a rekey is finished. */
export async function holdingOf(env: CommandIO['env'], { store }: Environment, spec: ClusterSpec): Promise<Holding> {
  const entry = await new SealedStore(store, spec.name).read();
  if (entry?.state !== 'confirmed' && entry?.state !== 'reply')
    return { holders: spec.custody.shares, threshold: spec.custody.threshold, keyFile: undefined };
  const { shares: holders, threshold, recipients, messages } = entry;
  return { holders, threshold, keyFile: personalKeyFile(env, recipients), hasPlainShares: messages.length === 0 };
}

function plainSharesRecipe(command: string, { holders, threshold }: Holding): readonly string[] {
  return [
    `${threshold} of the ${holders} holders run this, and enter their share from before the adoption:`,
    `\`${command}\``,
  ];
}

/** How the holders of an environment generate a root token, one step per line. */
export function rootTokenRecipe(name: string, holding: Holding): readonly string[] {
  const root = `npx quorate keys root ${name}`;
  if (holding.hasPlainShares) return plainSharesRecipe(root, holding);
  if (holding.holders > 1) return turnsRecipe(root, holding, 'gets the token');
  // With this pipe it also works in a script whose standard input stays open.
  const own = holding.keyFile ? `npx quorate keys decrypt ${name} | ` : '';
  return [`\`export VAULT_TOKEN=$(${own}${root})\``];
}

/** How the holders of an environment create its first administrators, one step per line. */
export function bootstrapRecipe(name: string, holding: Holding): readonly string[] {
  const login = `npx quorate login ${name} --bootstrap YOUR-NAME`;
  if (holding.hasPlainShares) return plainSharesRecipe(login, holding);
  return holding.holders === 1 ? [`\`${login}\``] : turnsRecipe(login, holding, 'sets a password');
}

function turnsRecipe(command: string, { holders, threshold }: Holding, result: string): readonly string[] {
  return [
    `${threshold} of the ${holders} holders run this, each with their own PGP key; the last one ${result}:`,
    `\`${command}\``,
  ];
}

/**
 * How to revoke a root token that Quorate did not generate. `vault token revoke` would also revoke its children, which may
 * be the tokens of applications.
 *
 * @param variable the environment variable that holds it
 */
export function rootRevocationRecipe(variable = 'VAULT_TOKEN'): string {
  return `Once no application uses the root token or its leases, revoke it. This keeps the tokens that it has created:
    printf %s "$${variable}" | vault write auth/token/revoke-orphan token=-`;
}
