import { expect, test } from 'vitest';
import { assertTerraform, neededTerraform } from '../../../src/terraform/run.js';

const configuration = (terraform: object) => JSON.stringify({ terraform });

test.each([
  ['anything', {}, [1, 2]],
  ['a lock beside the state on S3', { backend: { s3: { bucket: 'b', use_lockfile: true } } }, [1, 10]],
  ['S3 with a table for locks', { backend: { s3: { bucket: 'b', dynamodb_table: 't' } } }, [1, 2]],
  ['HCP Terraform', { cloud: { organization: 'acme' } }, [1, 6]],
])('%s needs the version of Terraform that introduced it', (_, terraform, version) => {
  expect(neededTerraform(configuration(terraform)).version).toEqual(version);
});

test('refuses a version that is too old for the stack, and names the feature that needs a newer one', () => {
  const locked = configuration({ backend: { s3: { use_lockfile: true } } });
  expect(() => assertTerraform('1.9.8', locked)).toThrow('is version 1.9.8: 1.10 or newer is needed, for use_lockfile');
  expect(() => assertTerraform('1.10.0', locked)).not.toThrow();
  expect(() => assertTerraform('2.0.0', locked)).not.toThrow();
});
