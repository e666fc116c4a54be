/** The validity rules for aggregates, and the sizes of the signature scheme. */
export interface MultiSignatureConfig {
  /** Domain separator of 1 to 64 characters. A signature made for one domain is invalid in any other. */
  readonly domain: string;
  /** Minimum number of signers: the t in t-of-n. */
  readonly threshold: number;
  /**
   * The fraction of the total weight that the signers must strictly exceed, or null to check only `threshold`.
   * @default { numerator: 2, denominator: 3 }
   */
  readonly weight: { readonly numerator: number; readonly denominator: number } | null;
  /** Sizes of a signature and of a public key, in bytes. They default to those of ML-DSA-87 (FIPS 204). */
  readonly signatureBytes: number;
  readonly publicKeyBytes: number;
  /**
   * Maximum number of open aggregations, and separately of aggregates being verified.
   * @default 64
   */
  readonly maxOpen: number;
}

/** The signature and public key sizes of ML-DSA-87 (FIPS 204), in bytes. */
export const ML_DSA_87 = { signatureBytes: 4627, publicKeyBytes: 2592 } as const;

/**
 * Fills in the defaults.
 * @throws RangeError if a value is out of range.
 */
export function multiSignatureConfig(
  given: Partial<MultiSignatureConfig> & Pick<MultiSignatureConfig, 'domain' | 'threshold'>,
  members: number,
): MultiSignatureConfig {
  const config = { weight: { numerator: 2, denominator: 3 }, ...ML_DSA_87, maxOpen: 64, ...given };
  const ranges = {
    threshold: [1, members],
    signatureBytes: [1, 65_536],
    publicKeyBytes: [1, 65_536],
    maxOpen: [1, 65_536],
  } as const;
  for (const [key, [min, max]] of Object.entries(ranges)) {
    const value = config[key as keyof typeof ranges];
    if (!Number.isInteger(value) || value < min || value > max)
      throw new RangeError(`multiSignature.${key} must be an integer from ${min} to ${max}, not ${value}.`);
  }
  if (config.domain === '' || config.domain.length > 64)
    throw new RangeError('multiSignature.domain must have 1 to 64 characters.');
  if (config.weight !== null) {
    const { numerator, denominator } = config.weight;
    const isFraction = Number.isInteger(numerator) && Number.isInteger(denominator) && denominator < 8192;
    if (!isFraction || numerator < 0 || numerator >= denominator)
      throw new RangeError('multiSignature.weight must be a fraction in [0, 1) with integer terms below 8192.');
  }
  return config;
}
