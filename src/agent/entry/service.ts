import { readFileSync, writeFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { identityDocument, MACHINE_IDENTITY, reasonOf } from '../../protocol/index.js';
import { cardFor, keepalivedConfiguration } from './keepalived.js';

/**
 * Writes what `quorate-entry.service` needs, as root, before each start of keepalived: its configuration, and the
 * address that the service takes off the machine when keepalived ends. After a failure systemd tries again: a network
 * card may get its address late.
 */
export function prepareKeepalived(dir: string): void {
  try {
    const { virtual_ip: virtualIp, address } = identityDocument.parse(
      JSON.parse(readFileSync(MACHINE_IDENTITY, 'utf8')),
    );
    if (!virtualIp) throw new Error('this machine has no virtual IP address');
    const card = cardFor(virtualIp.address, address, networkInterfaces());
    writeFileSync(join(dir, 'keepalived.conf'), keepalivedConfiguration(virtualIp, address, card));
    writeFileSync(join(dir, 'address'), `${virtualIp.address}/32 dev ${card}\n`);
  } catch (error) {
    process.stderr.write(`keepalived is not started: ${reasonOf(error)}\n`);
    process.exitCode = 1;
  }
}
