import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { MIRROR_FIX, mirrorObstacle, obstructingFile } from '../../../src/distribution/cli-configuration.js';

let home: string;
beforeEach(() => {
  home = mkdtempSync(path.join(tmpdir(), 'home-'));
});
afterEach(() => rmSync(home, { recursive: true }));

const write = (text: string) => writeFileSync(path.join(home, '.terraformrc'), text);

describe("the user's own Terraform configuration", () => {
  it('is no obstacle if there is none, or if the named file is missing', () => {
    expect(mirrorObstacle({ HOME: home })).toBeNull();
    expect(mirrorObstacle({ HOME: home, TF_CLI_CONFIG_FILE: path.join(home, 'missing') })).toBeNull();
  });

  it('is an obstacle if it switches implied mirrors off, and the message has the lines to add', () => {
    write('provider_installation {\n  direct {}\n}\n');
    expect(mirrorObstacle({ HOME: home })).toContain('filesystem_mirror { path = "terraform.d/plugins"');
  });

  it.each([
    ['.terraform.d/work.tfrc', 'provider_installation {\n  direct {}\n}\n', {}],
    ['.terraform.d/work.tfrc.json', '{"provider_installation": [{"direct": [{}]}]}', {}],
    ['.tofurc', 'provider_installation {\n  direct {}\n}\n', { TERRAFORM_BINARY_NAME: '/usr/bin/tofu' }],
  ])('is read from %s', (name, text, variables) => {
    mkdirSync(path.join(home, '.terraform.d'));
    writeFileSync(path.join(home, name), text);
    expect(mirrorObstacle({ HOME: home, ...variables })).toContain(path.join(home, name));
  });

  it('is only the file that a variable names, if one does', () => {
    write('provider_installation {\n  direct {}\n}\n');
    const named = path.join(home, 'ci.tfrc');
    writeFileSync(named, 'disable_checkpoint = true\n');
    expect(mirrorObstacle({ HOME: home, TF_CLI_CONFIG_FILE: named })).toBeNull();
  });

  it('is no obstacle if the block is commented out or already has the lines', () => {
    write('# provider_installation {\n');
    expect(mirrorObstacle({ HOME: home })).toBeNull();
    write('provider_installation {\n  filesystem_mirror {\n    include = ["quorate/quorate"]\n  }\n}\n');
    expect(mirrorObstacle({ HOME: home })).toBeNull();
  });

  it('has to name the registry for OpenTofu, whose own registry is another one', () => {
    const tofu = { HOME: home, TERRAFORM_BINARY_NAME: 'tofu' };
    write('provider_installation {\n  filesystem_mirror {\n    include = ["quorate/quorate"]\n  }\n}\n');
    expect(mirrorObstacle(tofu)).toContain('include = ["registry.terraform.io/quorate/quorate"]');
    // Configurations in HCL may name the provider without a registry.
    expect(obstructingFile(tofu, 'quorate/quorate')).toBeNull();
    write(`provider_installation {\n  ${MIRROR_FIX.match(/filesystem_mirror \{.*?\}/)?.[0]}\n}\n`);
    expect(mirrorObstacle(tofu)).toBeNull();
  });
});
