/** Records its environment, waits for the file `verdict`, and ends with the exit code in that file. */
const HOOK = 'env > hook-saw; touch hook-asks; while [ ! -e verdict ]; do sleep 0.1; done; exit $(cat verdict)';

/** A lab whose rollouts wait for the test before the new nodes vote. */
export function stackWithHook(environment: string): string {
  return [
    "import { App, LocalBackend, TerraformStack } from 'cdktf';",
    "import { Engine, HaCluster, Platform } from '../src/constructs/index.js';",
    'const app = new App();',
    `const stack = new TerraformStack(app, '${environment}');`,
    `new LocalBackend(stack, { path: '../../../.quorate/${environment}/terraform.tfstate' });`,
    "new HaCluster(stack, 'vault', {",
    "  engine: Engine.parse(process.env['QUORATE_LAB_ENGINE'] ?? ''),",
    "  platform: Platform.local({ machines: process.env['QUORATE_LAB_MACHINES'] === 'nspawn' ? 'nspawn' : 'process' }),",
    `  hook: { command: ['sh', '-c', ${JSON.stringify(HOOK)}], timeoutSeconds: 120 },`,
    '  deletionProtection: false,',
    '});',
    'app.synth();',
    '',
  ].join('\n');
}
