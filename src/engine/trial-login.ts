import { randomUUID } from 'node:crypto';
import type { EngineClient } from './client/index.js';

/** The request with which a client logs in. Its body is secret. */
type Login = readonly [path: string, body: Readonly<Record<string, unknown>>];

/**
 * By type of auth method: makes a client of this name in an isolated copy, and returns its login. `mount` is written like
 * `auth/approle/`. Other methods need a service that a copy cannot reach, or a credential of the user's.
 */
export const TRIAL_LOGINS: Readonly<
  Record<string, (engine: EngineClient, mount: string, name: string) => Promise<Login>>
> = {
  approle: async (engine, mount, name) => {
    const role = `${mount}role/${name}`;
    await engine.write(role, { token_policies: 'default' });
    const { role_id } = (await engine.read(`${role}/role-id`)) ?? {};
    const { data } = await engine.write(`${role}/secret-id`, {});
    return [`${mount}login`, { role_id, secret_id: data?.['secret_id'] }];
  },
  userpass: async (engine, mount, name) => {
    const password = randomUUID();
    await engine.write(`${mount}users/${name}`, { password, token_policies: 'default' });
    return [`${mount}login/${name}`, { password }];
  },
};
