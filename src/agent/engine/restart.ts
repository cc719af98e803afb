import { HANDOVER_MS, ResponsiveTime } from '../../engine/responsive-time.js';
import { briefly, type Node, slownessAt } from '../node.js';

/**
 * Restarts the engine, and kills a leader that is blocked in its shutdown. Vault waits for its open requests then, while
 * it serves nobody and no other node is elected.
 */
export async function restartEngine(node: Node): Promise<void> {
  const { supervisor, log } = node;
  const { pid } = supervisor;
  if (pid === null || !node.memory.get().admitted) return await supervisor.restart();
  // A dedicated connection: the engine accepts no new ones once it shuts down.
  const engine = node.engine.asMember();
  try {
    const health = await engine.health(briefly(node)).catch(() => null);
    if (health?.code !== 200) return await supervisor.restart();
    const restarted = supervisor.restart().then(() => true);
    const time = new ResponsiveTime(engine);
    while (time.ms < HANDOVER_MS * slownessAt(node) || supervisor.pid !== pid) {
      if (await Promise.race([restarted, time.tick()])) return;
    }
    log.warn({}, 'the engine is blocked in its shutdown and is killed, so that another node becomes the leader');
    await Promise.all([restarted.catch(() => undefined), supervisor.restartAtOnce()]);
  } finally {
    await engine.close();
  }
}
