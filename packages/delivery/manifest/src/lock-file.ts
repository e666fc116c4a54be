import { canonicalJsonBytes, codes, HyperSyncError, type JsonValue, type Sha512Hex, bytesEqual } from '@hypersync/base';
import { readInstallationDocument } from './read-installation-document.ts';
import type { TierId } from './tier.ts';

/** An installed artifact and the evidence that it was verified with. */
export interface LockedArtifact {
  readonly name: string;
  readonly version: string;
  /** The digest of the tarball. It is also the name of the unpacked tree in the package store. */
  readonly sha512: Sha512Hex;
  readonly evidence: {
    /** IDs of the signer policy keys whose signatures were verified. */
    readonly keys: readonly string[];
    readonly mode: 'public-key';
    readonly provenance: { readonly builder: string; readonly source: string } | null;
  };
}

/**
 * The `lock.json` of a generation. It records how the signed manifest was satisfied; security depends on the manifest,
 * not on this file.
 */
export interface LockFile {
  readonly schemaVersion: 1;
  readonly kind: 'lock';
  readonly generation: number;
  readonly created: string;
  readonly tier: TierId;
  readonly registry: string;
  /** The TUF versions, release number and digest of `manifest.json`. */
  readonly manifest: {
    readonly role: string;
    readonly roleVersion: number;
    readonly rootVersion: number;
    readonly release: number;
    readonly sha512: Sha512Hex;
  };
  readonly license: { readonly serial: string; readonly customer: string; readonly tier: TierId } | null;
  readonly runtime: LockedArtifact;
  /** Keyed by mechanism ID. */
  readonly plugins: Readonly<Record<string, LockedArtifact>>;
}

/** Serializes a lock file as canonical JSON, its only valid encoding. */
export function serializeLockFile(lock: LockFile): Uint8Array {
  return canonicalJsonBytes(lock as unknown as JsonValue);
}

/**
 * Parses a lock file.
 * @throws HS-1105 unless the bytes are exactly the canonical encoding, so that no modification goes unnoticed.
 */
export function parseLockFile(bytes: Uint8Array, source: string): LockFile {
  const lock = readInstallationDocument('lock', bytes, source) as LockFile;
  if (!bytesEqual(serializeLockFile(lock), bytes)) {
    throw new HyperSyncError(codes.lockFileNotCanonical, `${source} is not in canonical form, so it has been edited.`);
  }
  return lock;
}
