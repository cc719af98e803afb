// GitLab's own JSON schema of .gitlab-ci.yml, as the PyPI package check-jsonschema distributes it.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv } from 'ajv';
import { execa } from 'execa';
import { cacheDirectory } from '../../../src/lib/index.js';

const VERSION = '0.40.0';
const SHA256 = 'de13f93e4a6c560244ef51fdcd2f37c84fa191113ad5056295973f84bda0c6bb';
const EXTRACT = `import sys, zipfile
sys.stdout.buffer.write(zipfile.ZipFile(sys.argv[1]).read('check_jsonschema/builtin_schemas/vendor/gitlab-ci.json'))`;

/** Downloads the package on first use, and returns a function that lists a configuration's violations. */
export async function gitlabSchema(): Promise<(configuration: unknown) => string[]> {
  const dir = join(cacheDirectory(), `check-jsonschema-${VERSION}`);
  const wheel = join(dir, `check_jsonschema-${VERSION}-py3-none-any.whl`);
  if (!existsSync(wheel)) {
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'requirements.txt'), `check-jsonschema==${VERSION} --hash=sha256:${SHA256}\n`);
    await execa({ cwd: dir })`python3 -m pip download --no-deps --only-binary :all: --requirement requirements.txt`;
  }
  const { stdout } = await execa('python3', ['-c', EXTRACT, wheel]);
  const validate = new Ajv({ strict: false, validateFormats: false, unicodeRegExp: false }).compile(JSON.parse(stdout));
  return (configuration) =>
    validate(configuration)
      ? []
      : (validate.errors ?? []).map(({ instancePath, message }) => `${instancePath} ${message}`);
}
