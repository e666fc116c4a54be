/** @file The TUF target `evidence.json`: an evidence policy that a chain of ML-DSA-87 anchor keys signs. */
import { toUtf8 } from '@hypersync/base';
import { readInstallationDocument } from '../read-installation-document.ts';

/** The name of the top-level TUF target that holds a {@link SignedEvidence}. */
export const EVIDENCE_TARGET = 'evidence.json';

/** The name of the top-level TUF target against which `witnessed` bundles are verified. */
export const SIGSTORE_ROOT_TARGET = 'trusted_root.json';

/** One key in the chain of anchor keys. */
export interface EvidenceAnchor {
  /** The SPKI of an ML-DSA-87 key, in base64. */
  readonly key: string;
  /** The previous key's signature over {@link anchorStatement}, in base64. It is null for the first key. */
  readonly endorsement: string | null;
}

/** An evidence policy with a signature that the classical TUF keys alone cannot forge. */
export interface SignedEvidence {
  readonly schemaVersion: 1;
  readonly kind: 'signed-evidence';
  /** Every anchor key that the vendor has used, oldest first. */
  readonly anchors: readonly EvidenceAnchor[];
  /** The canonical JSON of an `EvidencePolicy`, in base64. */
  readonly policy: string;
  /** The last anchor key's signature over {@link policyStatement}, in base64. */
  readonly signature: string;
}

/** Parses `evidence.json` without verifying its signatures. */
export function parseSignedEvidence(bytes: Uint8Array, source: string): SignedEvidence {
  return readInstallationDocument('signed-evidence', bytes, source) as SignedEvidence;
}

/** Returns the bytes that endorse `key` as the anchor key at `index`, which counts from 0. */
export function anchorStatement(index: number, key: string): Uint8Array {
  return toUtf8(`hypersync evidence anchor 1\n${index}\n${key}\n`);
}

/** Returns the bytes that the last anchor key signs for a serialized policy. */
export function policyStatement(policy: Uint8Array): Uint8Array {
  return Buffer.concat([toUtf8('hypersync evidence policy 1\n'), policy]);
}
