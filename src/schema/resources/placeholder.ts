import * as z from 'zod';

/** `for_each` of a placeholder: a resource block without instances, which only carries `prevent_destroy`. */
export const NO_INSTANCES = '${toset([])}';

const blocks = z.record(z.string(), z.record(z.string(), z.record(z.string(), z.unknown())));

/** Reads the `resource` section of a synthesized stack, without its placeholders. */
export const declaredResources = blocks.transform((types) => {
  const declared = Object.entries(types).flatMap(([type, byName]) => {
    const real = Object.entries(byName).filter(([, block]) => block['for_each'] !== NO_INSTANCES);
    return real.length === 0 ? [] : [[type, Object.fromEntries(real)] as const];
  });
  return Object.fromEntries(declared);
});
