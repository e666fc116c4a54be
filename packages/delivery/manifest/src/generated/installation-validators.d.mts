import type { ValidateFunction } from 'ajv';

export declare const INSTALLATION_VALIDATORS: Readonly<
  Record<
    | 'evidence-policy'
    | 'lock'
    | 'release-index'
    | 'release-page'
    | 'revocations'
    | 'signed-evidence'
    | 'signer-policy'
    | 'successor-index'
    | 'successor-shard'
    | 'tier-manifest',
    ValidateFunction
  >
>;
