/** Begins the Terraform name of each of Quorate's resources in a type that users have too (decision 087). */
export const ADDRESS_PREFIX = 'quorate_';

/** Whether a resource of this type and name is one of Quorate's. */
export function isOwnName(type: string, name: string): boolean {
  return type.startsWith(ADDRESS_PREFIX) || name.startsWith(ADDRESS_PREFIX);
}

/** Whether a resource moves from the address that it had in an earlier release. */
export function gainsPrefix(previous: string | null, address: string): boolean {
  return previous !== null && !previous.includes(`.${ADDRESS_PREFIX}`) && address.includes(`.${ADDRESS_PREFIX}`);
}
