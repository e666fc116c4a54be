import { canonicalJsonBytes, parseJson, type JsonValue } from '@hypersync/base';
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
const NOTHING: HighWaterMarks = { rootVersion: 0, onlineKeys: [], signedTime: 0, releases: {} };

export async function readHighWaterMarks(store: MetadataStore): Promise<HighWaterMarks> {
  const bytes = await store.read(NAME);
  if (bytes === null) return NOTHING;
  try {
    const value = parseJson(bytes, { maxBytes: 64 * 1024, maxDepth: 6, source: NAME });
    return isHighWaterMarks(value) ? value : NOTHING;
  } catch {
    return NOTHING;
  }
}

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

export function isCounter(value: unknown): value is number {
  return typeof value === 'number' && Number.isSafeInteger(value) && value >= 0;
}

export function isStrings(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}

export function sameKeys(a: readonly string[], b: readonly string[]): boolean {
  return [...a].sort().join() === [...b].sort().join();
}
