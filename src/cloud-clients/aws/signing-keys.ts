/** Signing keys that never leave KMS. Methods throw QuorateError `QRT-AWS`. */
export interface SigningKeys {
  /** The public half of an existing key, as SubjectPublicKeyInfo in DER. */
  publicKey(name: string): Promise<Uint8Array>;
  /** ECDSA over the SHA-256 of these bytes, in DER. */
  sign(name: string, bytes: Uint8Array): Promise<Uint8Array>;
}
