import path from 'node:path';
import { startPlanning } from '../support/aws/planning.js';
import { prodLab } from '../support/aws/prod-lab.js';
import { HAS_PROVIDER } from '../support/aws/provider.js';
import { type Figure, seconds } from './measure.js';

/** Figures for AWS that need no AWS: synthesis of the stack prod, and the review of its plan. */
export async function benchAws(runs: number): Promise<Figure[]> {
  const { lab, stack } = prodLab('bench-aws');
  try {
    const synth = await seconds(runs, () => lab.cdktf(['synth', lab.environment]));
    const synthesis: Figure = { name: 'cdktf synth prod', unit: 's', target: 3, samples: synth };
    if (!HAS_PROVIDER) {
      process.stderr.write('The review is not measured: `npm run test:aws` installs the provider that plans prod.\n');
      return [synthesis];
    }
    const { provider, account, stop } = await startPlanning(lab, stack);
    const inStack = { cwd: stack, variables: { ...provider, ...account } };
    const planned = await lab.run('sh', ['-c', 'terraform init && terraform plan -input=false -out=plan'], inStack);
    await stop();
    if (planned.exitCode !== 0) throw new Error(planned.text);
    const plan = path.join(lab.dir, 'plan.json');
    await lab.run('sh', ['-c', 'terraform show -json plan > "$1"', 'sh', plan], { cwd: stack });
    const review = await seconds(runs, () => lab.quorate(['review', plan]));
    return [synthesis, { name: 'review of a plan of prod', unit: 's', target: 1, samples: review }];
  } finally {
    await lab.remove();
  }
}
