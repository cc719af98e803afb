import { Aspects, Lazy, TerraformDataSource, TerraformElement, TerraformResource } from 'cdktf';
import type { Construct } from 'constructs';
import { addressOf } from '../pinned.js';

/** Arguments that are for Terraform, not for the provider. */
const META = ['//', 'lifecycle', 'depends_on', 'provider', 'provisioner', 'connection', 'timeouts'];

/** The resources that belong to one server. */
export function resourcesIn(scope: Construct): TerraformResource[] {
  return scope.node.findAll().filter(TerraformResource.isTerraformResource);
}

/**
 * Has Terraform replace every resource in the scope together with the generation, new before old, and never change one
 * in place: providers stop, resize or rebuild a running server for that, which would take a voter and its data.
 */
export function replacedWith(scope: Construct, generation: TerraformResource): void {
  Aspects.of(scope).add({
    visit: (node) => {
      if (!TerraformResource.isTerraformResource(node)) return;
      const trigger = `${addressOf(generation)}.id`;
      node.addOverride('lifecycle.create_before_destroy', true);
      node.addOverride('lifecycle.ignore_changes', 'all');
      node.addOverride('lifecycle.replace_triggered_by', [trigger]);
    },
  });
  scope.node.addValidation({ validate: () => scope.node.findAll().flatMap(refusalOf) });
}

function refusalOf(node: Construct): string[] {
  const { path } = node.node;
  // Not by its class: with CDK Terrain, the stack may import another copy of the library.
  if (TerraformElement.isTerraformElement(node) && 'module' in node.toTerraform()) {
    return [
      `${path} is a module, whose resources Terraform could change while a node runs on them: declare the server's resources themselves in the callback \`machine\``,
    ];
  }
  if (TerraformResource.isTerraformResource(node) && node.lifecycle?.replaceTriggeredBy !== undefined) {
    return [
      `${path} has replaceTriggeredBy, which would replace a server without its node: put the value into an attribute of the resource, for example a label; every change of one replaces the machine`,
    ];
  }
  return [];
}

/**
 * All arguments of the resources in the scope, for the generation, which is replaced when one of them changes.
 * Expressions that depend on the generation count by their text, as their values would make a cycle.
 */
export function argumentsOf(scope: Construct, generation: () => TerraformResource): unknown {
  return Lazy.anyValue({
    produce: (context) => {
      const sources = scope.node.findAll().filter(TerraformDataSource.isTerraformDataSource);
      const resources = resourcesIn(scope);
      const inner = [generation(), ...resources, ...sources].map(addressOf);
      const isOwn = (text: string) =>
        inner.some((address) => text.includes(address)) || /\b(each|count|self)\./.test(text);
      const blocks = [...resources, ...sources].map((element) => {
        const all = context.resolve(element.toTerraform());
        const block = (all.resource ?? all.data)[element.terraformResourceType][element.friendlyUniqueId];
        const own = Object.entries(block).filter(([name]) => !META.includes(name));
        return [addressOf(element), evaluable(Object.fromEntries(own), isOwn)];
      });
      return Object.fromEntries(blocks);
    },
  });
}

function evaluable(value: unknown, isOwn: (text: string) => boolean): unknown {
  if (typeof value === 'string') return isOwn(value) ? asText(value) : value;
  if (Array.isArray(value)) return value.map((element) => evaluable(element, isOwn));
  if (typeof value !== 'object' || value === null) return value;
  const members = Object.entries(value).map(([name, member]) =>
    // The content of a dynamic block refers to its iterator, which exists nowhere else.
    [name, evaluable(member, name === 'content' && 'for_each' in value ? () => true : isOwn)],
  );
  return Object.fromEntries(members);
}

/** Keeps Terraform from evaluating a template. */
function asText(template: string): string {
  return template.replaceAll(/[$%]\{/g, '{');
}
