/** Begins the Terraform name of each of Quorate's resources in a type that users have too (decision 087). */
export const ADDRESS_PREFIX = 'quorate_';
