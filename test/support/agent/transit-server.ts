import type { Bootstrapped } from './bootstrapped.js';

/** Prepares a cluster as the transit server of another, as the guide says. @returns what that one needs */
export async function asTransitServer({ root, machine }: Bootstrapped) {
  await root.mounts.enable('unseal', { type: 'transit' });
  await root.write('unseal/keys/prod', {});
  const rules = ['encrypt', 'decrypt'].map((use) => `path "unseal/${use}/prod" { capabilities = ["update"] }`);
  await root.policies.put('unseal', rules.join('\n'));
  const { client_token: token } = await root.token.create({ policies: ['unseal'], period: '24h', no_parent: true });
  const address = `https://${(await machine.agent.status()).identity.address}:8200`;
  return {
    token,
    server: { address, keyName: 'prod', mountPath: 'unseal', caCert: machine.read(machine.home.tls.serverCa) },
  };
}
