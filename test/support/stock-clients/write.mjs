// Writes numbered secrets with fetch, without retries or redirects, until its standard input ends.
import { setTimeout as delay } from 'node:timers/promises';

const { VAULT_ADDR: address, VAULT_TOKEN: token } = process.env;
const request = { method: 'POST', body: '{"a":1}', headers: { 'x-vault-token': token }, redirect: 'manual' };
process.stdin.resume().on('end', () => process.exit(0));
for (let number = 0; ; number += 1) {
  const began = performance.now();
  const result = await fetch(`${address}/v1/${process.argv[2]}/${number}`, request).then(
    ({ status }) => (status === 204 ? 'ok' : status),
    (error) => error.cause,
  );
  process.stdout.write(`${number} ${Math.round(performance.now() - began)} ${result}\n`);
  await delay(50);
}
