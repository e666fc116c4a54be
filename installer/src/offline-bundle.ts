import { gzipSync } from 'node:zlib';
import { codes, HyperSyncError, LIMITS, parseJson, sha512Hex, toUtf8 } from '@hypersync/base';
import type { TierId } from '@hypersync/manifest';
import type { Registry } from '@hypersync/registry-client';
import { Header } from 'tar';
import type { Context } from './context.ts';
import { readInput } from './input-file.ts';
import { unpackTarball } from './unpack.ts';

/** A bundle's description of itself. It is unsigned and is used only in messages. */
interface Label {
  readonly tier: TierId;
  readonly release: number;
}

const LABEL = 'offline.json';
const BLOCK = 512;

/**
 * Builds an offline bundle: the metadata and artifacts that a registry would serve for one release of a tier, in the
 * same restricted tar format as plugins. It contains no license, and the installing host verifies everything again.
 */
export class OfflineContents {
  readonly #files = new Map<string, Uint8Array>();

  metadata(path: string, bytes: Uint8Array): void {
    this.#files.set(plainName(path), bytes);
  }

  artifact(entry: { name: string; version: string }, tarball: Uint8Array, bundle: Uint8Array): void {
    this.#files.set(tarballName(entry), tarball);
    this.#files.set(bundleName(entry), bundle);
  }

  /**
   * Returns the bundle as a reproducible gzipped tarball.
   * @throws HS-1615 if it is larger than installers accept.
   */
  pack(label: Label): Uint8Array {
    this.#files.set(LABEL, toUtf8(`${JSON.stringify({ schemaVersion: 1, kind: 'offline-bundle', ...label })}\n`));
    const names = [...this.#files.keys()].sort();
    const blocks = names.flatMap((name) => archived(`package/${name}`, this.#files.get(name) ?? new Uint8Array()));
    const packed = gzipSync(Buffer.concat([...blocks, new Uint8Array(2 * BLOCK)]), { level: 1 });
    packed[9] = 255; // OS "unknown" (RFC 1952), so that the bytes are the same on every platform
    if (packed.length <= LIMITS.tarballBytes) return packed;
    throw new HyperSyncError(
      codes.invalidOfflineBundle,
      `The bundle is ${packed.length} bytes long, but installers accept at most ${LIMITS.tarballBytes}.`,
    );
  }
}

function archived(path: string, bytes: Uint8Array): readonly Uint8Array[] {
  const header = new Header({ path, mode: 0o644, uid: 0, gid: 0, size: bytes.length, type: 'File' });
  const block = Buffer.alloc(BLOCK);
  if (header.encode(block, 0))
    throw new HyperSyncError(codes.unexpected, `The path ${path} does not fit in a ustar header.`);
  return [block, bytes, new Uint8Array((BLOCK - (bytes.length % BLOCK)) % BLOCK)];
}

/**
 * Opens an offline bundle as a `Registry`, so that its contents go through the same verification as downloads.
 * @param address The URL of the registry that the bundle replaces.
 * @throws HS-1004, HS-1604 or HS-1615.
 */
export function openOfflineBundle({ environment }: Context, path: string, address: string): Registry {
  const files = unpackTarball(readInput(environment, path, LIMITS.tarballBytes), path);
  const label = labelOf(files.get(LABEL), path);
  const have = (name: string): Uint8Array => {
    const bytes = files.get(name);
    if (bytes !== undefined) return bytes;
    throw new HyperSyncError(codes.invalidOfflineBundle, `${path} does not contain ${name}.`, {
      details: { path, missing: name },
    });
  };
  return {
    address,
    kind: 'hypersync',
    metadata: async (wanted, maxBytes) => {
      const bytes = files.get(plainName(wanted)) ?? null;
      if (bytes !== null && bytes.length > maxBytes) {
        throw new HyperSyncError(codes.limitExceeded, `${wanted} in ${path} is larger than ${maxBytes} bytes.`);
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
      const bytes = have(tarballName(wanted));
      if (bytes.length !== size || sha512Hex(bytes) !== sha512) {
        throw new HyperSyncError(
          codes.downloadDigestMismatch,
          `${tarballName(wanted)} in ${path} does not match the signed manifest.`,
        );
      }
      onProgress?.({ name, received: size, total: size });
      return bytes;
    },
    bundle: async (wanted) => have(bundleName(wanted)),
    close: async () => {},
  };
}

/** Returns the tier in the bundle's label, quoted for use in a message. */
function labelOf(bytes: Uint8Array | undefined, path: string): string {
  const limits = { maxBytes: LIMITS.configBytes, maxDepth: 4, source: `${LABEL} in ${path}` };
  const label = (bytes === undefined ? null : parseJson(bytes, limits)) as Readonly<Record<string, unknown>> | null;
  if (label?.['kind'] === 'offline-bundle' && label['schemaVersion'] === 1) {
    return JSON.stringify(label['tier'] ?? null).slice(0, 40);
  }
  throw new HyperSyncError(codes.invalidOfflineBundle, `${path} is not a version 1 offline bundle.`);
}

/**
 * Drops the digest prefix of a TUF target's name, which is too long for a ustar header. The reader checks the digest.
 */
const plainName = (path: string): string => `tuf/${path.replace(/\/[0-9a-f]{128}\.([^/]+)$/, '/$1')}`;

const fileBase = ({ name, version }: { name: string; version: string }): string =>
  `${name.slice(name.indexOf('/') + 1)}-${version}`;
const tarballName = (entry: { name: string; version: string }): string => `tarballs/${fileBase(entry)}.tgz`;
const bundleName = (entry: { name: string; version: string }): string => `bundles/${fileBase(entry)}.sigstore.json`;
