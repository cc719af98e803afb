// An environment keeps the name that it was created with: its machines, certificates and cloud resources carry it.
import { Aspects, LocalBackend, TerraformStack } from 'cdktf';
import * as z from 'zod';
import { localStatePath } from './state-path.js';

const context = z.object({ renamed: z.record(z.string(), z.string()) });

/** The name that an environment was created with. `quorate rename` records it in `cdktf.json`. */
export function originalName(stack: TerraformStack, name: string = stack.node.id): string {
  const renamed = context.safeParse(stack.node.tryGetContext('quorate')).data?.renamed ?? {};
  return (Object.hasOwn(renamed, name) && renamed[name]) || name;
}

/** Keeps a renamed stack on the state that it had, where the path of a local backend is made from the stack's id. */
export function keepRenamedState(stack: TerraformStack): void {
  const [id, original] = [stack.node.id, originalName(stack)];
  if (id === original) return;
  stack.node.addValidation({
    validate: () => {
      const isUsed = stack.node.root.node
        .findAll()
        .some((one) => TerraformStack.isStack(one) && one.node.id === original);
      return isUsed
        ? [
            `The stacks ${id} and ${original} would be the same environment, because ${original} was renamed to ${id}. Give the new one another id`,
          ]
        : [];
    },
  });
  Aspects.of(stack).add({
    visit: (node) => {
      const path = localStatePath(node);
      if (path === undefined || !(node instanceof LocalBackend)) return;
      const kept = path
        .replace(`.quorate/${id}/`, `.quorate/${original}/`)
        .replace(`terraform.${id}.tfstate`, `terraform.${original}.tfstate`);
      node.addOverride('path', kept);
    },
  });
}
