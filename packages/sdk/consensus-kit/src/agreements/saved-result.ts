/** @file A result in a backup: the point as a JSON array under one key, with its contributors in `saved`. */
import type { Json, Micros, ScanRequest, StateEntry, StateResult } from '@hypersync/interface';
import { scanKeys } from '../keyed/scan.ts';
import { SortedKeys } from '../keyed/sorted-keys.ts';
import { decodeUtf8, encodeUtf8 } from '../utf8.ts';
import { MAX_CONTRIBUTORS, MAX_NAME_BYTES, type Result } from './restored-result.ts';
import type { SeriesSpace } from './series-options.ts';

const KEY = 'value';
const MAX_JSON_BYTES = 32_768;

/** A result, with the time on the wall clock at which it expires if it is handed to the next epoch. */
export interface SavedResult extends Result {
  readonly expires?: Micros | undefined;
}

/** Answers a backup's scan with the result, or with no entries if there is no result yet. */
export function scanResult(result: SavedResult | null, request: ScanRequest, space: SeriesSpace): StateResult<'scan'> {
  if (result === null) return { type: 'scan', entries: [], more: false };
  const { point, contributors, expires } = result;
  const value = encodeUtf8(JSON.stringify(point));
  const saved = encodeUtf8(JSON.stringify({ space: space.name, contributors, expires }));
  const keys = new SortedKeys();
  keys.add(KEY);
  return scanKeys(keys, request, () => [request.form === 'saved' ? { value, saved } : { value }]);
}

/** Reverses `scanResult`, and also accepts a reading as the point. Returns null for any other entries. */
export function parseResult([entry, ...others]: readonly StateEntry[], space: SeriesSpace): SavedResult | null {
  const last = entry?.key === KEY && others.length === 0 ? entry.values.at(-1) : undefined;
  if (last === undefined) return null;
  const coordinates = parseJson(last.value);
  const saved = last.saved === undefined ? { contributors: [] } : parseJson(last.saved);
  if (!isVector(coordinates) || typeof saved !== 'object' || saved === null) return null;
  if (!('contributors' in saved) || !isNameList(saved.contributors)) return null;

  // A result is rounded, so it need not be valid as a reading.
  const isOwn = 'space' in saved && saved.space === space.name && coordinates.length === space.coordinates;
  const point = isOwn ? coordinates : space.pointOf(coordinates);
  const expires = 'expires' in saved && Number.isSafeInteger(saved.expires) ? (saved.expires as Micros) : undefined;
  return point === null ? null : { point, contributors: saved.contributors, expires };
}

export function isVector(json: unknown): json is readonly number[] {
  return Array.isArray(json) && json.every(Number.isFinite);
}

function isNameList(json: unknown): json is readonly string[] {
  const isName = (name: Json): boolean =>
    typeof name === 'string' && name.isWellFormed() && encodeUtf8(name).length <= MAX_NAME_BYTES;
  return Array.isArray(json) && json.length <= MAX_CONTRIBUTORS && json.every(isName);
}

function parseJson(bytes: Uint8Array): unknown {
  if (bytes.length > MAX_JSON_BYTES) return null;
  try {
    return JSON.parse(decodeUtf8(bytes) ?? '');
  } catch (thrown) {
    if (thrown instanceof SyntaxError) return null;
    throw thrown;
  }
}
