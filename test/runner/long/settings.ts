/** Without settings, labs run Vault 1.21 as processes, with a transit seal, and servers are containers. */
export const SETTINGS = {
  openbao: { QUORATE_TEST_ENGINE: 'openbao' },
  vault2: { QUORATE_TEST_ENGINE: 'vault2' },
  peers: { QUORATE_TEST_SEAL: 'peers' },
  transit: { QUORATE_TEST_SEAL: 'transit' },
  nspawn: { QUORATE_TEST_MACHINES: 'nspawn' },
  qemu: { QUORATE_TEST_SERVERS: 'qemu' },
} as const;
