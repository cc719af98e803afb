import * as z from 'zod';

/** A customer's own CA, which signs the CA of an environment's servers when that is created. */
export const caLocation = z.strictObject({
  /** PEM file with the root certificates that clients already trust; relative to the project. */
  roots: z.string().min(1),
  /**
   * Program and arguments that read a certificate request (PKCS #10, PEM) and print the certificate with its whole
   * chain. It runs in the project's directory on the computer that deploys.
   */
  sign: z.array(z.string()).min(1),
});
export type CaLocation = z.infer<typeof caLocation>;
