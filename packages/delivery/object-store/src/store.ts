/** An object's content, and the ETag that identifies this version of it. */
export interface StoredObject {
  readonly bytes: Uint8Array;
  /** Empty if the response had no ETag. */
  readonly etag: string;
  /** Whether the bucket would keep the object as an older version after a deletion. */
  readonly isVersioned?: boolean;
}

/** An object in a listing, with its size in bytes. */
export interface ListedObject {
  readonly key: string;
  readonly size: number;
}

/** The precondition of a write: the key is unused, or its object still has this ETag. */
export type WriteCondition = { readonly absent: true } | { readonly etag: string };

/**
 * The objects below one prefix of a bucket or container. Keys are relative to that prefix. Requests fail with HS-1821
 * if the storage service cannot be reached, with HS-1822 if it refuses them, and with HS-1827 if an identity gives no
 * credentials.
 */
export interface ObjectStore {
  /** The location, such as `s3://bucket/prefix`. */
  readonly location: string;
  /**
   * Reads an object, or returns null if it does not exist.
   * @throws HS-1008 if it exceeds `maxBytes`.
   */
  get(key: string, maxBytes: number): Promise<StoredObject | null>;
  /**
   * Writes an object atomically, and returns false if the condition does not hold. If a response is lost, the retry
   * also returns false, so a caller that must know reads the object again.
   */
  put(key: string, bytes: Uint8Array, condition?: WriteCondition): Promise<boolean>;
  /**
   * Deletes an object. A missing object is not an error. Older versions are never removed, because a bucket has
   * versioning so that a mistake or a stolen credential cannot destroy them.
   */
  delete(key: string): Promise<void>;
  /** Lists the objects whose keys start with `prefix`. */
  list(prefix: string): Promise<readonly ListedObject[]>;
  /** Returns a URL from which anyone can download the object for `seconds`. */
  signedUrl(key: string, seconds: number): Promise<string>;
}

/** The operations of one service's API, on full keys and without retries. */
export interface Driver {
  get(key: string, maxBytes: number, signal: AbortSignal): Promise<StoredObject | null>;
  put(key: string, bytes: Uint8Array, condition: WriteCondition | undefined, signal: AbortSignal): Promise<boolean>;
  delete(key: string, signal: AbortSignal): Promise<void>;
  /** Lists one page. `next` is the cursor of the following page, if there is one. */
  list(prefix: string, cursor: string | null, signal: AbortSignal): Promise<ObjectPage>;
  signedUrl(key: string, seconds: number, signal: AbortSignal): Promise<string>;
}

/** One page of a listing. `next` is the cursor of the following page, or null on the last page. */
export interface ObjectPage {
  readonly objects: readonly ListedObject[];
  readonly next: string | null;
}

/** The headers of every stored object. `private` keeps a shared cache from serving it after its signed URL expires. */
export const OBJECT_HEADERS = { 'content-type': 'application/octet-stream', 'cache-control': 'private' } as const;
