/**
 * A source of TUF files. Paths are relative to the repository, such as `metadata/2.root.json` or
 * `targets/pro/<sha512>.manifest.json`.
 */
export interface MetadataSource {
  /**
   * Fetches a file, or returns null if it does not exist.
   * @throws HS-1008 if it exceeds `maxBytes`, or HS-14xx for other failures.
   */
  fetch(path: string, maxBytes: number): Promise<Uint8Array | null>;
}

/** Persistent storage for a client's TUF metadata, keyed by plain file name. `write` must be atomic and durable. */
export interface MetadataStore {
  read(name: string): Promise<Uint8Array | null>;
  write(name: string, bytes: Uint8Array): Promise<void>;
  remove(name: string): Promise<void>;
}

/** Creates an in-memory {@link MetadataStore}. */
export function memoryMetadataStore(): MetadataStore {
  const files = new Map<string, Uint8Array>();
  return {
    read: async (name) => files.get(name) ?? null,
    write: async (name, bytes) => void files.set(name, bytes.slice()),
    remove: async (name) => void files.delete(name),
  };
}
