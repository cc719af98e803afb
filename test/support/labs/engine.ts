/** The engines of labs in tests, each with an older release to upgrade from. */
const ENGINES = {
  vault: { name: 'vault', older: '1.19.0', version: '1.21.4' },
  vault2: { name: 'vault', older: '1.21.4', version: '2.0.1' },
  openbao: { name: 'openbao', older: '2.6.2', version: '2.7.2' },
} as const;

/** The engine of this run. `test/runner` sets it for each tier and shard. */
export const ENGINE = ENGINES[(process.env['QUORATE_TEST_ENGINE'] ?? 'vault') as keyof typeof ENGINES];

/** The same in the words of `QUORATE_LAB_ENGINE`. */
export const OLD = { QUORATE_LAB_ENGINE: `${ENGINE.name}@${ENGINE.older}` };
export const NEW = { QUORATE_LAB_ENGINE: `${ENGINE.name}@${ENGINE.version}` };

/** The seal of labs that name none. Only Vault needs a transit server to unseal itself. */
export const SEAL = process.env['QUORATE_TEST_SEAL'] ?? (ENGINE.name === 'vault' ? 'transit' : 'static');
