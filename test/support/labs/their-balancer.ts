import { randomUUID } from 'node:crypto';
import { Balancer } from '../../../src/drivers/balancer/balancer.js';
import { BALANCER_RULES } from '../../../src/drivers/balancer/options.js';
import { balancerAddress } from '../../../src/drivers/loopback.js';

const PATIENT = { health_interval_ms: 5_000, health_timeout_ms: 20_000, connect_timeout_ms: 3_000, quiescent_ms: null };

/**
 * A load balancer of the user's, which Quorate knows nothing of. For emulated machines: the checks of a virtual IP
 * address would take all of their processor.
 *
 * @param addresses where nodes may be; asked again every second
 */
export async function startTheirBalancer(addresses: () => Promise<readonly string[]>) {
  const balancer = new Balancer(balancerAddress(randomUUID()), { ...BALANCER_RULES, ...PATIENT, port: 8200 });
  await balancer.listen();
  const follow = async () => {
    const present = await addresses();
    for (const { id } of balancer.kept()) if (!present.includes(id)) balancer.detach(id);
    for (const address of present) balancer.attach(address, address);
  };
  const timer = setInterval(() => void follow().catch(() => undefined), 1_000);
  return {
    address: balancer.address,
    async stop(): Promise<void> {
      clearInterval(timer);
      await balancer.close();
    },
  };
}
