// Terraform cannot move its own state, so `quorate deploy` does that after the apply, and then starts the service.
import { dirname } from 'node:path';
import { HostShell } from '../../drivers/index.js';
import { openEnvironment } from '../../environment/index.js';
import { shareEnvironment } from '../store/share.js';
import type { Stack } from '../store/stack.js';
import { onHost, type SetUpContext } from './accounts.js';
import { startService } from './service.js';
import { layoutOf, locationsOn, movedLocations, type Service } from './service-layout.js';

/**
 * Moves store and state to the operations host, and starts the service there. Can be repeated.
 *
 * @throws QuorateError of {@link shareEnvironment} and {@link startService}
 */
export async function finishSetUp(context: SetUpContext, service: Service, stack: Stack): Promise<void> {
  const { signal, progress } = context;
  const { environment: name, host } = service;
  const projectDir = dirname(context.environment.paths.root);
  await onHost(context, host, async (shell) => {
    const script = `[ -z "\${SUDO_USER:-}" ] || gpasswd --add "$SUDO_USER" ${layoutOf(name).group}`;
    await shell.run('give your account access to the store', script);
    // An account gets its groups when it logs in.
    await shell.endSharing();
  });
  await HostShell.logInFirst([host], projectDir);
  const wanted = locationsOn(host, name);
  const { store = wanted.store, state = wanted.state } = movedLocations(projectDir, service);
  await shareEnvironment({ projectDir, name, to: store, stateTo: state, stack, signal, progress });
  await startService({ ...context, environment: openEnvironment(projectDir, name) }, service);
}
