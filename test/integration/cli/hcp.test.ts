import { writeFileSync } from 'node:fs';
import path from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { serveWorkspace } from '../../support/cli/hcp.js';
import { smallProject } from '../../support/cli/small-project.js';

// With either of them cdktf itself writes no plan file.
test.each([
  ['cloud', 'CloudBackend', 'NamedCloudWorkspace'],
  ['remote', 'RemoteBackend', 'NamedRemoteWorkspace'],
])(
  'a stack with its state on HCP Terraform (%s) is planned, reviewed, approved and deployed like any other',
  async (_, backend, named) => {
    const workspace = await serveWorkspace();
    onTestFinished(() => workspace.close());
    const project = smallProject(
      `new cdktf.${backend}(stack, { hostname: 'localhost', organization: 'acme', workspaces: new cdktf.${named}('small') });`,
    );
    onTestFinished(() => project.remove());
    writeFileSync(path.join(project.dir, 'terraformrc'), workspace.configuration);
    const variables = { TF_CLI_CONFIG_FILE: path.join(project.dir, 'terraformrc'), TF_TOKEN_localhost: 'token' };
    const out = path.join(project.dir, 'approved.json');
    const reviewed = await project.quorate(['review', '--stack', 'small', '--out', out], variables);
    expect(reviewed.exitCode, `${reviewed.all}\n${workspace.requests.join('\n')}`).toBe(2);
    const deployed = await project.quorate(['deploy', 'small', '--approved', out], variables);
    expect(deployed.exitCode, `${deployed.all}\n${workspace.requests.join('\n')}`).toBe(0);
    expect(workspace.state()).toMatchObject({ outputs: { size: { value: 'one' } } });
    const after = await project.quorate(['diff', 'small'], variables);
    expect(after.exitCode, after.all).toBe(0);
  },
);
