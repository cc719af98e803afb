import { expect, it } from 'vitest';
import { compareSettings, keepSettings } from '../../../../src/cluster/settings/reconcile.js';
import { EngineError } from '../../../../src/engine/index.js';
import { spec, THREE } from '../../../support/cluster/spec/example.js';
import { context } from '../steps/support/context.js';
import { FakeSettings } from './fake-settings.js';

const APPROLE = { type: 'approle', description: 'machines', default_lease_ttl: 0, max_lease_ttl: 3600 };
const DECLARED = { policies: { app: 'path "kv/*" {}' }, auth_methods: { approle: APPROLE } };

function work(change: Parameters<typeof spec>[1]) {
  const { access } = context();
  const signer = { authorities: async () => ({ server: ['S'], client: ['C'] }), mayHaveIssuers: async () => false };
  return { access: { ...access, signer }, spec: spec(THREE, change) } as unknown as Parameters<typeof keepSettings>[0];
}

it('an empty engine gets all that is declared, the audit device before anything else', async () => {
  const engine = new FakeSettings();
  const reported: string[] = [];
  await keepSettings(work(DECLARED), engine.client(), (difference) => reported.push(difference));
  expect(reported[0]).toBe('audit device quorate-file is missing');
  expect(reported[1]).toBe('policy quorate-configure is missing');
  expect(engine.policies.get('app')).toBe('path "kv/*" {}');
  expect(engine.methods.get('approle/')).toMatchObject({ type: 'approle', config: { max_lease_ttl: 3600 } });
});

it('settings that are as declared are not written again', async () => {
  const engine = new FakeSettings();
  const context = work(DECLARED);
  await keepSettings(context, engine.client(), () => undefined);
  engine.writes.length = 0;
  await keepSettings(context, engine.client(), () => undefined);
  expect(engine.writes).toEqual([]);
  expect(await compareSettings(context, engine.client())).toEqual([]);
});

it('a role that has to trust other authorities, as in every roll-over, raises no alarm', async () => {
  const engine = new FakeSettings();
  const context = work({});
  await keepSettings(context, engine.client(), () => undefined);
  engine.roles.set('operator', { ...engine.roles.get('operator'), certificate: 'the former authority' });
  expect(await compareSettings(context, engine.client())).toEqual(['role operator needs an update']);
});

it('nodes can log in while they are wanted or members, and their role is written only for new nodes', async () => {
  const engine = new FakeSettings();
  const allowed = () => engine.roles.get('agent')?.['allowed_dns_sans'];
  const replaced = THREE.map((id) => id.replace('0000000', '1000000'));
  const before = work({});
  await keepSettings(before, engine.client(), () => undefined);
  expect(allowed()).toEqual([...THREE]);
  engine.members = THREE;
  const after = { ...before, spec: spec(replaced) };
  expect(await compareSettings(after, engine.client())).toEqual(['role agent does not know all nodes by their names']);
  await keepSettings(after, engine.client(), () => undefined);
  expect(allowed()).toEqual([...THREE, ...replaced].toSorted());
  engine.members = replaced;
  expect(await compareSettings(after, engine.client())).toEqual([]);
  const next = { ...before, spec: spec(['a-20000001']) };
  await keepSettings(next, engine.client(), () => undefined);
  expect(allowed()).toEqual(['a-20000001', ...replaced].toSorted());
});

it('settings that leave the stack are removed from the engine, and others stay', async () => {
  const engine = new FakeSettings();
  const before = work(DECLARED);
  await keepSettings(before, engine.client(), () => undefined);
  engine.policies.set('by-hand', 'x');
  const after = { ...before, spec: spec(THREE) };
  expect(await compareSettings(after, engine.client())).toEqual([
    'policy app is not declared any more',
    'auth method approle is not declared any more',
  ]);
  await keepSettings(after, engine.client(), () => undefined);
  expect([...engine.policies.keys()]).toContain('by-hand');
  expect([...engine.policies.keys()]).not.toContain('app');
  expect(engine.policies.get('quorate-configure')).not.toContain('acl/app');
});

it('after an interruption at any write, the next run finishes the work', async () => {
  const whole = new FakeSettings();
  await keepSettings(work(DECLARED), whole.client(), () => undefined);
  for (let moment = 0; moment < whole.writes.length; moment += 1) {
    const engine = new FakeSettings();
    const context = work(DECLARED);
    engine.breaksAfter = moment;
    await expect(keepSettings(context, engine.client(), () => undefined)).rejects.toThrow('killed');
    engine.breaksAfter = Number.POSITIVE_INFINITY;
    await keepSettings(context, engine.client(), () => undefined);
    expect(engine.policies).toEqual(whole.policies);
    expect(engine.methods).toEqual(whole.methods);
  }
});

it('an auth method of another type is not replaced: its users would be locked out', async () => {
  const engine = new FakeSettings();
  engine.methods.set('approle/', { type: 'userpass', description: '' });
  await expect(keepSettings(work(DECLARED), engine.client(), () => undefined)).rejects.toMatchObject({
    code: 'QRT-AUTH-TYPE',
  });
});

it('an engine that refuses changes by the role configure is left to the share holders', async () => {
  const engine = new FakeSettings();
  engine.refuses = new EngineError('PUT', 'sys/policies/acl/quorate-configure', 403, ['permission denied']);
  const kept = keepSettings(work(DECLARED), engine.client(), () => undefined);
  await expect(kept).rejects.toMatchObject({ code: 'QRT-CONFIGURE-REFUSED' });
});

it('settings that the engine accepts but does not keep are an error', async () => {
  const engine = new FakeSettings();
  engine.forgets = true;
  await expect(keepSettings(work(DECLARED), engine.client(), () => undefined)).rejects.toMatchObject({
    code: 'QRT-SETTINGS',
  });
});
