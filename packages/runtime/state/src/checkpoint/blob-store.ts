import { hash } from 'node:crypto';
import { damagedBlob, type DamageListener } from './damage.ts';

/** Identifies an immutable blob by its content. */
export interface BlobRef {
  /** The SHA-256 of the content, in hex. */
  readonly hash: string;
  readonly size: number;
}

/** Returns the reference to a blob with this content. */
export function refOf(bytes: Uint8Array): BlobRef {
  return { hash: hash('sha256', bytes), size: bytes.length };
}

/** Content-addressed storage for checkpoints, with one mutable root that names the latest. */
export interface BlobStore extends DamageListener {
  /** The SQLite file in which the built-in store may keep its index, or `:memory:`. */
  readonly indexFile: string;
  /** Returns the hashes of all blobs. Call it first: it also discards what a crash left incomplete. */
  list(): Promise<readonly string[]>;
  /** Stores or replaces a blob atomically and durably. It needs `bytes` only until it has finished. */
  write(hash: string, bytes: Uint8Array): Promise<void>;
  /**
   * Returns `length` bytes, or fewer at the end of the blob. The caller must not change them.
   *
   * @param scratch A buffer that may be used for the result, if it is large enough.
   * @throws HS-2024 if the blob is missing or unreadable.
   */
  read(hash: string, offset: number, length: number, scratch?: Buffer): Buffer;
  /** Returns a whole blob as a restart would find it, or null if it is missing, unreadable or of another size. */
  readStored(ref: BlobRef): Promise<Buffer | null>;
  remove(hash: string): Promise<void>;
  /** Returns null if there is no root. A corrupt one is reported as damage, and counts as none. */
  readRoot(): Promise<Uint8Array | null>;
  /** Replaces the root atomically and durably. */
  writeRoot(bytes: Uint8Array): Promise<void>;
  removeRoot(): Promise<void>;
  /** Returns the size of all files, including the index. */
  diskBytes(): Promise<number>;
  /** Releases open files. A later call opens them again. */
  close(): void;
}

/**
 * Reads a whole blob.
 *
 * @throws HS-2024 if it is missing or does not match its hash.
 */
export function readVerified(blobs: BlobStore, ref: BlobRef): Buffer {
  const bytes = blobs.read(ref.hash, 0, ref.size);
  if (refOf(bytes).hash !== ref.hash) throw damagedBlob(blobs, ref.hash, 0, 'it does not match its hash');
  return bytes;
}

/** Returns a blob store for clusters that end with their process. */
export function memoryBlobs(): BlobStore {
  const blobs = new Map<string, Buffer>();
  let root: Uint8Array | null = null;
  return {
    indexFile: ':memory:',
    onDamage: () => {},
    list: async () => [...blobs.keys()],
    write: async (hash, bytes) => void blobs.set(hash, Buffer.from(bytes)),
    read(hash, offset, length) {
      const blob = blobs.get(hash);
      if (blob === undefined) throw damagedBlob(this, hash, 0, 'it is missing');
      return blob.subarray(offset, offset + length);
    },
    readStored: async ({ hash }) => blobs.get(hash) ?? null,
    remove: async (hash) => void blobs.delete(hash),
    readRoot: async () => root,
    writeRoot: async (bytes) => void (root = bytes),
    removeRoot: async () => void (root = null),
    diskBytes: async () => 0,
    close: () => {},
  };
}
