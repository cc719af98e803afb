import { expect, test } from 'vitest';
import { resourceDefiner } from '../../../../src/provider/framework/index.js';
import type { Migration } from '../../../../src/schema/migrations/format.js';
import { resourceSchema } from '../../../../src/schema/resources/index.js';
import { box, boxProvider, decodeBox, PRIOR } from './harness.js';

const renameTitle: Migration = ({ title, ...rest }) => ({ ...rest, label: title });
const countInHalves: Migration = (stored) => ({ ...stored, size: Number(stored['size']) * 2 });

const unexpected = () => Promise.reject(new Error('an upgrade calls no handler'));
const declaration = resourceSchema(box.type, box.description, box.attributes, [renameTitle, countInHalves]);
const handlers = { create: unexpected, read: unexpected, update: unexpected, delete: unexpected };
const resource = resourceDefiner<unknown>()(declaration).handledBy(handlers);

async function upgraded(version: number, stored: object) {
  const { context } = await boxProvider({});
  const raw_state = { json: Buffer.from(JSON.stringify(stored)) };
  return await resource.upgrade({ type_name: box.type, version, raw_state }, context, undefined);
}

test('Terraform is told the schema version, which is the number of upgraders', () => {
  expect(resource.schema.version).toBe(2);
});

test.each([
  [0, { title: 'mine', size: 4 }],
  [1, { label: 'mine', size: 4 }],
  [2, { label: 'mine', size: 8 }],
])('a state of version %i gets the upgraders from that version on', async (version, stored) => {
  const { upgraded_state } = await upgraded(version, { ...PRIOR, ...stored });
  expect(decodeBox(upgraded_state)).toEqual({ ...PRIOR, label: 'mine', size: 8 });
});

test('an attribute that was added later has its default', async () => {
  const { upgraded_state } = await upgraded(2, { ...PRIOR, size: undefined });
  expect(decodeBox(upgraded_state)).toEqual({ ...PRIOR, label: null, size: 3 });
});

test('a state of a newer Quorate is refused with the fix', async () => {
  const { upgraded_state, diagnostics } = await upgraded(3, PRIOR);
  const refusal = { summary: expect.stringContaining('QRT-OLDER-QUORATE'), detail: expect.stringContaining('npm ci') };
  expect(diagnostics).toMatchObject([refusal]);
  expect(upgraded_state).toBeUndefined();
});
