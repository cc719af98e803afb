import { Fn, Lazy, TerraformLocal, TerraformResource } from 'cdktf';
import { Construct } from 'constructs';
import type { IdentitySeed, ProvisioningStep } from '../../schema/index.js';
import { QuorateGeneration, QuorateImage, QuorateOperator, QuorateStockMachine } from '../l1/index.js';
import { enrolments, REPLACED } from '../members.js';
import { addressOf, pinned } from '../pinned.js';
import type { PlacementRequest } from '../placement.js';
import type { Access } from '../self-managed.js';
import type { MachineAnswer, MachineRequest } from './props.js';
import { argumentsOf, replacedWith, resourcesIn } from './replaced.js';

/** Where the machines are, in the form that `quorate_operator` takes. */
export type Site = Extract<ConstructorParameters<typeof QuorateOperator>[2]['site'], { type: unknown }>;

/** How a platform gets stock servers. */
interface Servers {
  readonly site: Site;
  /** At which clients reach the cluster. */
  readonly address: string;
  /** What all machines know from their first boot on. A change replaces them, except one of `access`. */
  readonly identity: Pick<IdentitySeed, 'virtual_ip' | 'azure' | 'google' | 'balancer'> & { readonly access: Access };
  /** Beside those of every machine. @default none */
  readonly packages?: readonly string[];
  /** Follow the provisioning steps of the stack, and are no part of the image. @default none */
  readonly steps?: readonly ProvisioningStep[];
  /** Declares one server. @param sshKey the public key in its user data; a token */
  readonly machine: (scope: Construct, request: MachineRequest, sshKey: string) => MachineAnswer;
  /** Are created before the first server, and destroyed after the last. @default none */
  readonly dependsOn?: readonly TerraformResource[];
}

/** Declares a server for each slot, its setup over SSH, and its enrollment. */
export function stockMachines(scope: Construct, request: PlacementRequest, servers: Servers): void {
  const { environment, image } = request;
  const { site, address, dependsOn = [] } = servers;
  if (image.base) {
    throw new Error(
      "This platform sets up the system that its provider boots: expected no image.base. Specify your own image in the server's resource, or as the platform's `image`",
    );
  }
  const needs = [
    pinned(new QuorateOperator(scope, 'operator', { environment, site }), 'operator'),
    pinned(new QuorateImage(scope, 'image', { ...image, environment }), 'image'),
    ...dependsOn,
  ];
  const machines = request.slots.map(
    (slot) => [slot, machineOf(scope, request, slot, { ...servers, dependsOn: needs })] as const,
  );
  const members = enrolments(scope, request, address, (name) => `\${each.value.${name}}`);
  members.addOverride(
    'for_each',
    Object.fromEntries(machines.map(([slot, machine]) => [slot, `\${${addressOf(machine)}}`])),
  );
}

/** Each slot has resources of its own, so that a server that cannot be created holds up no other. */
function machineOf(parent: Construct, request: PlacementRequest, slot: string, servers: Servers) {
  const { environment, image } = request;
  const provision = [image.provision ?? [], servers.steps ?? []].flat();
  const { dependsOn = [] } = servers;
  const packages = [...(servers.packages ?? []), ...(request.seal?.packages ?? [])];
  const zone = request.zones[slot] ?? '';
  const scope = new Construct(parent, slot);
  const identity = Fn.jsonencode(servers.identity);
  const { access: _changedInPlace, ...fromBirth } = servers.identity;
  const settings = new TerraformLocal(parent, `settings-${slot}`, {
    identity: Fn.jsonencode(fromBirth),
    packages,
    resources: argumentsOf(scope, () => generation),
  });
  const about = { environment, slot, zone, image: image.digest };
  const generation: QuorateGeneration = new QuorateGeneration(parent, `generation-${slot}`, {
    ...about,
    settings: Fn.sha256(Fn.jsonencode(pinned(settings, `quorate_machine_${slot}`).expression)),
    resources: Lazy.anyValue({ produce: () => [...new Set([resource, ...resourcesIn(scope)])].map(addressOf) }),
    dependsOn: [...dependsOn],
    ...REPLACED,
  });
  const { name, userData, sshKey } = pinned(generation, slot);
  const answer = servers.machine(scope, { slot, zone, name, userData }, sshKey);
  const resource = serverOf(answer, scope);
  replacedWith(scope, generation);
  const machine = new QuorateStockMachine(parent, `machine-${slot}`, {
    ...about,
    generation: generation.id,
    serverId: answer.id ?? resource.getStringAttribute('id'),
    address: answer.address,
    ...(image.architecture && { architecture: image.architecture }),
    identity,
    ...(packages.length > 0 && { packages: [...packages] }),
    ...((image.provision || servers.steps) && { provision }),
    dependsOn: resourcesIn(scope),
    lifecycle: { createBeforeDestroy: true, ignoreChanges: ['address'] },
  });
  return pinned(machine, slot);
}

function serverOf(answer: MachineAnswer | undefined, scope: Construct): TerraformResource {
  if (!answer || !TerraformResource.isTerraformResource(answer.resource) || typeof answer.address !== 'string') {
    throw new Error(
      'The callback `machine` returns the server and its address: return { resource: vm, address: vm.ipv4Address }',
    );
  }
  if (resourcesIn(scope).includes(answer.resource)) return answer.resource;
  throw new Error(
    `${answer.resource.node.path} is not in the scope that the callback \`machine\` was given: write new Server(scope, 'vm', …)`,
  );
}
