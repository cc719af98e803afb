import { rmSync } from 'node:fs';
import path from 'node:path';
import { Aspects, HttpBackend, type HttpBackendConfig, TerraformBackend, TerraformLocal, TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import * as z from 'zod';
import { BACKEND_OVERRIDE } from '../schema/index.js';
import { pinned } from './pinned.js';
import { originalName } from './renamed.js';
import { serveStateToCdktf } from './state-server.js';
import { forgetBackend, onSynthesis } from './synthesis.js';

const context = z.object({ states: z.record(z.string(), z.unknown()) });

/** Has no address at which another stack could read it. */
class ServedBackend extends HttpBackend {
  override getRemoteStateDataSource(scope: Construct, _name: string, fromStack: string): never {
    throw new Error(
      `${TerraformStack.of(scope).node.id} uses an attribute from ${fromStack}, whose shared state only that stack can read: write the value as text, or give ${fromStack} a remote backend`,
    );
  }
}

/**
 * Replaces the local backend of a stack whose state `quorate store move` has moved. Its `http` backend has no address:
 * `quorate store exec` serves the state to each run of Terraform, and recognizes the stack by `quorate_shared_state`.
 */
export function useSharedState(scope: Construct, stack: TerraformStack): void {
  const name = originalName(stack);
  const states = context.safeParse(stack.node.tryGetContext('quorate')).data?.states ?? {};
  if (!Object.hasOwn(states, name)) return;
  pinned(new TerraformLocal(scope, 'shared-state-of', name), 'quorate_shared_state');
  Aspects.of(stack).add({
    visit: (node) => {
      if (node !== stack) return;
      for (const backend of stack.node.findAll().filter(TerraformBackend.isBackend)) {
        if (!('local' in backend.toTerraform().terraform.backend)) {
          throw new Error(
            `${name} has both a remote backend and an entry in context.quorate.states of cdktf.json. Remove one of them`,
          );
        }
        backend.node.scope?.node.tryRemoveChild(backend.node.id);
      }
      new ServedBackend(stack, { username: 'quorate' } as HttpBackendConfig);
    },
  });
  onSynthesis(new Construct(scope, 'shared-state'), (dir) => {
    forgetOtherBackend(dir);
    serveStateToCdktf(name, dir);
  });
}

/** Otherwise Terraform would offer to copy this checkout's old state over the shared one, or ask a server that has ended. */
function forgetOtherBackend(dir: string): void {
  rmSync(path.join(dir, BACKEND_OVERRIDE), { force: true });
  forgetBackend(dir, ({ type, config }) => type === 'local' || (type === 'http' && Boolean(config?.['address'])));
}
