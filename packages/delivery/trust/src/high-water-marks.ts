import { canonicalJsonBytes, isHyperSyncError, parseJson, type JsonValue } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import type { MetadataStore } from './metadata-store.ts';

/**
 * The high-water marks that a host stores next to its TUF metadata. They only make checks stricter, so a damaged file
 * is treated as empty; the anchor's minimum release and the stored metadata versions still apply.
 */
export interface HighWaterMarks {
  readonly rootVersion: number;
  /** The timestamp and snapshot key IDs that were valid when those files were stored. */
  readonly onlineKeys: readonly string[];
  /** The latest signed time seen, in ms since the Unix epoch. */
  readonly signedTime: number;
  /**
   * For each tier, the highest release number seen in its role, and the keys that signed it. The entry `<tier>/index`
   * holds the highest version of the tier's release index.
   */
  readonly releases: Readonly<Record<string, { readonly release: number; readonly keys: readonly string[] }>>;
}

const NAME = 'accepted.json';
const RECORD_LIMITS = { maxBytes: 64 * 1024, maxDepth: 6 };
const NOTHING: HighWaterMarks = { rootVersion: 0, onlineKeys: [], signedTime: 0, releases: {} };

/** Reads the marks. They are all zero if the file is missing or damaged. */
export async function readHighWaterMarks(store: MetadataStore): Promise<HighWaterMarks> {
  return parseStoredRecord(await store.read(NAME), NAME, isHighWaterMarks) ?? NOTHING;
}

/** Parses a JSON file of the metadata store. Returns null if the file is missing or damaged. */
export function parseStoredRecord<T>(
  bytes: Uint8Array | null,
  source: string,
  isValid: (value: unknown) => value is T,
): T | null {
  if (bytes === null) return null;
  try {
    const value: unknown = parseJson(bytes, { ...RECORD_LIMITS, source });
    return isValid(value) ? value : null;
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

/** Replaces the stored marks. */
export async function writeHighWaterMarks(store: MetadataStore, marks: HighWaterMarks): Promise<void> {
  await store.write(NAME, canonicalJsonBytes(marks as unknown as JsonValue));
}

function isHighWaterMarks(value: unknown): value is HighWaterMarks {
  if (!isObject(value) || !isCounter(value['rootVersion']) || !isCounter(value['signedTime'])) return false;
  if (!isStrings(value['onlineKeys']) || !isObject(value['releases'])) return false;
  return Object.values(value['releases']).every(
    (entry) => isObject(entry) && isCounter(entry['release']) && isStrings(entry['keys']),
  );
}

/** Whether a value is a safe integer that is not negative. */
export function isCounter(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

/** Whether a value is an array of strings. */
export function isStrings(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

/** Whether two lists have the same key IDs, in any order. */
export function sameKeys(a: readonly string[], b: readonly string[]): boolean {
  return [...a].sort().join() === [...b].sort().join();
}
