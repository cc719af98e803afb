import { randomUUID } from 'node:crypto';
import { onTestFinished, vi } from 'vitest';
import { openEc2 } from '../../../../../src/cloud-clients/aws/index.js';
import { aws } from '../../../../../src/platforms/aws/platform.js';
import { MachineRegistry } from '../../../../../src/platforms/machine-registry.js';
import { nodeIdOf } from '../../../../../src/schema/index.js';
import { withAws } from '../../../../support/aws/aws-server.js';
import { LAUNCH } from '../../../../support/aws/launch-request.js';
import { temporaryDir } from '../../../../support/lib/helpers.js';
import { ENROLLED } from '../../../../support/platforms/aws/client/fake-ec2.js';
import { platformContract } from '../../../../support/platforms/contract.js';

const server = withAws();
const site = { type: 'ec2', region: 'eu-west-1' } as const;

platformContract('AWS, on an emulator', async () => {
  vi.stubEnv('AWS_ENDPOINT_URL', server.url);
  const ec2 = await openEc2(site);
  const instances = new Map<string, string>();
  return {
    platform: aws,
    project: await temporaryDir(),
    site,
    create: async ({ name, store }, slot) => {
      const tags = { 'quorate:environment': name, 'quorate:slot': slot, 'quorate:image': ENROLLED.image };
      const { id: instance, zone, privateAddress } = await ec2.launch({ ...LAUNCH, clientToken: randomUUID(), tags });
      onTestFinished(() => ec2.setTerminationProtection(instance, false).then(() => ec2.terminate(instance)));
      const id = nodeIdOf(slot, instance);
      instances.set(id, instance);
      // The emulator has no consoles: `test/long/aws-clients/meeting.test.ts` reads the host key of a real machine.
      await new MachineRegistry(store).add({
        ...ENROLLED,
        id,
        instance,
        slot,
        zone,
        address: privateAddress ?? '',
        claimed: false,
      });
      return id;
    },
    stop: (id) => ec2.stop(instances.get(id) ?? ''),
    lose: (id) => ec2.terminate(instances.get(id) ?? ''),
  };
});
