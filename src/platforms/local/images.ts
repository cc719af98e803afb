import { resolve } from 'node:path';
import { assertMachinesPossible, nspawnBuilders } from '../../drivers/index.js';
import {
  architectureOf,
  assertRunsHere,
  assertSigned,
  bakeMachineImage,
  bakeProcessImage,
  imageDir,
  inspectImage,
} from '../../image/index.js';
import { cacheDirectory } from '../../lib/index.js';
import { type ImageForm, QuorateError } from '../../schema/index.js';
import type { ClientOwner, Images } from '../platform.js';

/** Images in the project's own directory, named by their digests. */
export const localImages: Images = {
  assignsIds: false,
  recipe: () => undefined,
  bake: async ({ form, base, packages, provision }, given) => {
    const acquire = async () => {
      const engine = await given.acquire();
      await assertRunsHere(engine.path, architectureOf(given.inputs), given.signal);
      return engine;
    };
    const ctx = { ...given, acquire };
    if (form === 'process') return await bakeProcessImage(ctx);
    const own = base && { ...base, file: resolve(ctx.projectDir, base.file) };
    return await bakeMachineImage({
      ...ctx,
      base: own,
      packages,
      provision,
      cache: cacheDirectory(),
      builders: nspawnBuilders,
    });
  },
  find: async (image, dir) => {
    const { condition } = await inspectImage(imageDir(dir, image.digest), { thorough: false });
    if (condition !== 'intact') return { condition, id: null };
    return await localImages.assertSigned(image, dir).then(
      () => ({ condition, id: null }),
      () => ({ condition: 'unsigned', id: null }),
    );
  },
  assertSigned: ({ digest, signers }, dir) => assertSigned(imageDir(dir, digest), digest, signers),
  assertBootable: async (form, environment) => {
    if (environment !== null) await assertSameKind(environment, form);
    if (form === 'machine') assertMachinesPossible();
  },
};

const KINDS = {
  process: { name: 'processes', choice: 'Platform.local()' },
  nspawn: { name: 'nspawn machines', choice: "Platform.local({ machines: 'nspawn' })" },
} as const;

/**
 * Refuses machines of another kind than the environment has: the two kinds cannot reach each other, so a cluster cannot
 * move from one to the other.
 *
 * @throws QuorateError `QRT-MACHINE-KIND`
 */
async function assertSameKind({ driver, name }: Pick<ClientOwner, 'driver' | 'name'>, form: ImageForm): Promise<void> {
  const asked = form === 'machine' ? 'nspawn' : 'process';
  const others = (await driver.list(name)).filter((machine) => machine.driver !== asked);
  const [other] = others;
  if (other === undefined) return;
  const there = KINDS[other.driver];
  throw new QuorateError(
    'QRT-MACHINE-KIND',
    `${name} has ${there.name}, and the stack asks for ${KINDS[asked].name}: they do not reach each other, so no deploy can replace one by the other`,
    `Keep \`${there.choice}\` in the stack; for the stack lab: \`export QUORATE_LAB_MACHINES=${other.driver}\`. For ${KINDS[asked].name} instead, \`npx quorate down ${name}\` first removes the cluster with its data.`,
  );
}
