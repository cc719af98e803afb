import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { writeDurably } from '../lib/atomic-file.js';
import type { IdentityDocument } from '../protocol/index.js';
import type { AgentHome } from './home.js';

const operatorsFile = (home: AgentHome) => join(home.root, 'config', 'operators');

/** At the first boot, allows SSH logins with the key of the operator who created the machine. */
export function ensureOperators(home: AgentHome, { access }: IdentityDocument): void {
  if (access && !existsSync(operatorsFile(home))) writeOperators(home, [access.operator_key]);
}

/** Allows SSH logins with these keys and no others; the SSH server reads them at every login. */
export function writeOperators(home: AgentHome, publicKeys: readonly string[]): void {
  writeDurably(operatorsFile(home), publicKeys.map((key) => `restrict,port-forwarding ${key}\n`).join(''));
}
