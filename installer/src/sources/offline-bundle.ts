import { gzipSync } from 'node:zlib';
import { codes, HyperSyncError, LIMITS, parseJson, sha512Hex } from '@hypersync/base';
import { EVIDENCE_TARGET } from '@hypersync/manifest';
import type { Registry } from '@hypersync/registry-client';
import { checkOfflineSize, OFFLINE_PATHS, offlineFiles, type OfflineContents } from '@hypersync/trust';
import { Header } from 'tar/core/raw';
import type { Context } from '../context.ts';
import { readInput } from '../input-file.ts';
import { unpackTarball } from './unpack.ts';

const BLOCK = 512;

/**
 * Packs an offline bundle as a reproducible gzipped tarball, in the same restricted tar format as plugins. The
 * installing host verifies everything again.
 * @throws HS-1615 if it is larger than installers accept.
 */
export function packOfflineBundle(contents: OfflineContents): Uint8Array {
  const files = [...offlineFiles(contents)].sort(([a], [b]) => (a < b ? -1 : 1));
  const blocks = files.flatMap(([name, bytes]) => archived(`package/${name}`, bytes));
  const packed = gzipSync(Buffer.concat([...blocks, new Uint8Array(2 * BLOCK)]), { level: 1 });
  packed[9] = 255; // OS "unknown" (RFC 1952), so that the bytes are the same on every platform
  checkOfflineSize(packed);
  return packed;
}

function archived(path: string, bytes: Uint8Array): readonly Uint8Array[] {
  const header = new Header({ path, mode: 0o644, uid: 0, gid: 0, size: bytes.length, type: 'File' });
  const block = Buffer.alloc(BLOCK);
  if (header.encode(block, 0))
    throw new HyperSyncError(codes.unexpected, `The path ${path} does not fit in a ustar header.`);
  return [block, bytes, new Uint8Array((BLOCK - (bytes.length % BLOCK)) % BLOCK)];
}

/** An opened offline bundle. */
export interface OfflineBundle extends Registry {
  /** The release that the bundle's unsigned label names, or 0. */
  readonly release: number;
}

/**
 * Opens an offline bundle as a `Registry`, so that its contents go through the same verification as downloads.
 * @param address The URL of the registry that the bundle replaces.
 * @throws HS-1004, HS-1604 or HS-1615.
 */
export function openOfflineBundle({ environment }: Context, path: string, address: string): OfflineBundle {
  const files = unpackTarball(readInput(environment, path, LIMITS.tarballBytes), path);
  const { tier: label, release } = labelOf(files.get(OFFLINE_PATHS.label), path);
  const have = (name: string): Uint8Array => {
    const bytes = files.get(name);
    if (bytes !== undefined) return bytes;
    throw new HyperSyncError(codes.invalidOfflineBundle, `${path} does not contain ${name}.`, {
      details: { path, missing: name },
    });
  };
  return {
    release,
    address,
    kind: 'hypersync',
    metadata: async (wanted, maxBytes) => {
      const bytes = files.get(OFFLINE_PATHS.earlier(wanted)) ?? files.get(OFFLINE_PATHS.metadata(wanted)) ?? null;
      if (bytes !== null && bytes.length > maxBytes) {
        throw new HyperSyncError(codes.limitExceeded, `${wanted} in ${path} is larger than ${maxBytes} bytes.`);
      }
      if (bytes === null && wanted.endsWith(`.${EVIDENCE_TARGET}`)) {
        throw new HyperSyncError(codes.invalidOfflineBundle, `${path} does not contain ${EVIDENCE_TARGET}.`, {
          hint: 'Older installers leave this file out. Create the bundle again with this version of hyper-install.',
        });
      }
      // A missing next root is normal. A missing tier role or target means that the bundle is for another tier.
      if (bytes === null && /tier-|targets\//.test(wanted)) {
        throw new HyperSyncError(
          codes.invalidOfflineBundle,
          `${path} does not contain ${wanted}; it was created for the tier ${label}.`,
        );
      }
      return bytes;
    },
    tarball: async (wanted, onProgress) => {
      const { name, size, sha512 } = wanted;
      const bytes = have(OFFLINE_PATHS.tarball(wanted));
      if (bytes.length !== size || sha512Hex(bytes) !== sha512) {
        throw new HyperSyncError(
          codes.downloadDigestMismatch,
          `${OFFLINE_PATHS.tarball(wanted)} in ${path} does not match the signed manifest.`,
        );
      }
      onProgress?.({ name, received: size, total: size });
      return bytes;
    },
    bundle: async (wanted) => have(OFFLINE_PATHS.signatures(wanted)),
    additionalBundle: async (wanted) => files.get(OFFLINE_PATHS.signatures(wanted, wanted.kind)) ?? null,
    close: async () => {},
  };
}

/** Returns the tier in the bundle's label, quoted for use in a message, and its release. */
function labelOf(bytes: Uint8Array | undefined, path: string): { tier: string; release: number } {
  const limits = { maxBytes: LIMITS.configBytes, maxDepth: 4, source: `${OFFLINE_PATHS.label} in ${path}` };
  const label = (bytes === undefined ? null : parseJson(bytes, limits)) as Readonly<Record<string, unknown>> | null;
  if (label?.['kind'] === 'offline-bundle' && label['schemaVersion'] === 1) {
    const release = Number.isSafeInteger(label['release']) ? Number(label['release']) : 0;
    return { tier: JSON.stringify(label['tier'] ?? null).slice(0, 40), release };
  }
  throw new HyperSyncError(codes.invalidOfflineBundle, `${path} is not a version 1 offline bundle.`);
}
