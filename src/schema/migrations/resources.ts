// The migrations of Terraform's state, which `UpgradeResourceState` runs.
import type { Attributes, ResourceSchema } from '../resources/attributes.js';
import type { Format, Migration } from './format.js';

/** Gives an attribute that was added later the value that it has in a stack which leaves it out. */
export function addOptionalAttributes(attributes: Attributes): Migration {
  const optional = Object.entries(attributes).filter(([, { kind }]) => kind === 'optional' || kind === 'defaulted');
  return (stored) => {
    const values = optional.map(([name, attribute]) => [name, stored[name] ?? attribute.default ?? null]);
    return { ...stored, ...Object.fromEntries(values) };
  };
}

/** A resource type's schema version is the number of its upgraders. */
export function stateFormat({ attributes, upgraders }: ResourceSchema): Format {
  const byVersion = [...upgraders, addOptionalAttributes(attributes)].map((migration) => [migration]);
  return { version: upgraders.length, migrations: byVersion };
}
