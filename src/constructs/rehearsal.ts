import { Aspects, TerraformBackend, TerraformStack } from 'cdktf';
import { Construct } from 'constructs';
import { REHEARSAL_SUFFIX } from '../schema/index.js';
import type { Custody } from './custody.js';
import { LocalPlatform } from './local/platform.js';
import type { Placement, PlacementRequest } from './placement.js';
import type { Platform } from './platform.js';
import { originalName } from './renamed.js';
import { inProject } from './state-path.js';
import { forgetBackend, onSynthesis } from './synthesis.js';

/** Environment of a stack. A rehearsal has a separate environment, so that it never touches the real one. */
export function environmentOf(stack: TerraformStack, rehearsal: boolean): string {
  return rehearsal ? `${stack.node.id}${REHEARSAL_SUFFIX}` : originalName(stack);
}

/**
 * Rebuilds the topology of another platform on this host: as many nodes, as nspawn machines, in zones of the same
 * names. External services are left out: cloud KMS keys and buckets.
 */
export class RehearsalPlatform implements Platform {
  readonly imageForm = 'machine';
  readonly ownSeal = 'transit';
  readonly zones: readonly string[];
  readonly #local: LocalPlatform;

  constructor(private readonly rehearsed: Platform) {
    this.zones = rehearsed.zones;
    this.#local = new LocalPlatform({ machines: 'nspawn' }, rehearsed.zones);
  }

  custodyOf(asked: Custody | undefined): Custody {
    return this.rehearsed.custodyOf(asked);
  }

  place(scope: Construct, { seal, ...request }: PlacementRequest): Placement {
    const placement = this.#local.place(scope, { ...request, seal: seal?.type === 'shamir' ? seal : undefined });
    // Its machines admit only this host.
    return {
      ...placement,
      storage: null,
      handles: { connections: { allowFrom: () => undefined, allowOutboundHttps: () => undefined } },
    };
  }
}

/** Keeps the Terraform state of a rehearsal in its environment directory, apart from the state of the real environment. */
export class RehearsalState extends Construct {
  constructor(scope: Construct, id: string, rehearsal: boolean) {
    super(scope, id);
    const stack = TerraformStack.of(this);
    if (rehearsal) Aspects.of(stack).add({ visit: (node) => node === stack && this.#moveState(stack) });
    onSynthesis(this, (dir) => forgetOther(dir, rehearsal));
  }

  #moveState(stack: TerraformStack): void {
    for (const backend of stack.node.findAll().filter(TerraformBackend.isBackend)) {
      backend.node.scope?.node.tryRemoveChild(backend.node.id);
    }
    // Relative to the stack's output directory, in which cdktf runs Terraform.
    const local = { path: inProject(stack, `../../../.quorate/${environmentOf(stack, true)}/terraform.tfstate`) };
    stack.addOverride('terraform.backend', { local });
  }
}

/** Deletes the record of the last backend if it was the other one: Terraform would offer to copy its state. */
function forgetOther(dir: string, rehearsal: boolean): void {
  forgetBackend(dir, ({ config }) => String(config?.['path']).includes(`${REHEARSAL_SUFFIX}/`) !== rehearsal);
}
