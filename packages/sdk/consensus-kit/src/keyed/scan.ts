import type { ScanRequest, StateEntry, StateResult, TypedValue } from '@hypersync/interface';
import { compareKeys, type SortedKeys } from './sorted-keys.ts';

/** Answers a scan. `keys` must hold exactly the keys that have values. */
export function scanKeys(
  keys: Pick<SortedKeys, 'from'>,
  { from, to, limit, maxBytes, form }: ScanRequest,
  valuesOf: (key: string) => readonly TypedValue[],
): StateResult<'scan'> {
  const entries: StateEntry[] = [];
  let bytes = 0;
  for (const key of keys.from(from)) {
    if (to !== null && compareKeys(key, to) >= 0) break;
    if (entries.length >= Math.max(1, limit)) return { type: 'scan', entries, more: true };

    const values = form === 'keys' ? [] : valuesOf(key);
    bytes += values.reduce((sum, { value, saved }) => sum + value.length + (saved?.length ?? 0), key.length);
    if (bytes > maxBytes && entries.length > 0) return { type: 'scan', entries, more: true };
    entries.push({ key, values });
  }
  return { type: 'scan', entries, more: false };
}
