// Commands for share holders, as they are typed. Each is in backticks, so that a terminal does not break it into lines.
import type { ClusterSpec } from '../../cluster/index.js';
import { personalKeyFile, SealedStore } from '../../custody/index.js';
import { type Environment, stackName } from '../../environment/index.js';
import type { CommandIO } from '../../lib/index.js';
import { peerSealShares } from '../../operations/keys/peer-seal.js';
import { readShares } from '../../operations/keys/report.js';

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
  const { holders, threshold, keyFile } = holding;
  const root = `npx quorate keys root ${name}`;
  if (holding.hasPlainShares) return plainSharesRecipe(root, holding);
  const own = `npx quorate keys decrypt ${name} | ${root}`;
  const withGpg = `gpg --decrypt shares/share-1-*.pgp | ${root}`;
  const exported = `\`npx quorate keys export ${name} --to shares\``;
  if (holders === 1)
    return keyFile ? [`\`export VAULT_TOKEN=$(${own})\``] : [exported, `\`export VAULT_TOKEN=$(${withGpg})\``];
  return [
    exported,
    `Then ${threshold} of the ${holders} holders run this, each with their own file; the last one gets the token:`,
    `\`${withGpg}\``,
    ...(keyFile ? [`For your own share: \`${own}\``] : []),
  ];
}

/** How the holders of an environment create its first administrators, one step per line. */
export function bootstrapRecipe(name: string, holding: Holding): readonly string[] {
  const { holders, threshold, keyFile } = holding;
  const login = `npx quorate login ${name} --bootstrap YOUR-NAME`;
  if (holding.hasPlainShares) return plainSharesRecipe(login, holding);
  if (threshold === 1 && keyFile) return [`\`${login}\``];
  const turns = `Then ${threshold} of the ${holders} holders run this, each with their own file; the last one sets a password:`;
  return [
    `\`npx quorate keys export ${name} --to shares\``,
    ...(holders > 1 ? [turns] : []),
    `\`gpg --decrypt shares/share-1-*.pgp | ${login}\``,
    ...(keyFile ? [`For your own share: \`${login}\``] : []),
  ];
}

/** Before a terminal asks for a share: tells a holder whose key is on this workstation how to enter theirs. */
export async function hintAtOwnShare(
  ask: (text: string) => void,
  environment: Environment,
  spec: ClusterSpec,
  which: 'in force' | 'pending' | 'seal',
): Promise<void> {
  const find = async (option: string, kept: Promise<Awaited<ReturnType<typeof readShares>> | undefined>) => {
    const recipients = (await kept.catch(() => undefined))?.recipients;
    return recipients && { option, recipients };
  };
  const found =
    which === 'seal'
      ? await find(
          ' --seal',
          peerSealShares(environment, spec).then((kept) => kept?.shares),
        )
      : ((which === 'pending' ? await find(' --new', readShares(environment, spec, true)) : undefined) ??
        (await find('', readShares(environment, spec, false))));
  if (!found || personalKeyFile(process.env, found.recipients) === undefined) return;
  const decrypt = `npx quorate keys decrypt ${stackName(process.cwd(), environment.name)}${found.option}`;
  ask(`To use your own share, press Ctrl-C and put \`${decrypt} |\` before this command.\n`);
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
