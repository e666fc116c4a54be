import type { Keyspace } from '../kv/keyspace/keyspace.ts';
import { offsetOf, SEGMENT_SPAN, viewRecord, type Key, type RecordView } from '../kv/model/record.ts';

/**
 * Returns the record that a key has at a revision, without copying it. The next read may overwrite the record. Returns
 * null unless it is the key's latest record and its value is at most `maxValueBytes` long.
 *
 * @throws HS-2024 if the record is corrupt.
 */
export function viewSmallValue(
  keyspace: Keyspace,
  key: Key,
  revision: number,
  maxValueBytes: number,
): RecordView | null {
  const { log, state } = keyspace;
  if (revision < state.compactRevision || revision > state.revision) return null;
  const latest = keyspace.get(key);
  if (latest === undefined || latest.modRevision > revision || latest.size > maxValueBytes) return null;
  const offset = offsetOf(latest.locator);
  const segment = log.segment(Math.floor(latest.locator / SEGMENT_SPAN));
  const { start, bytes } = log.readRecordBytes(segment, offset, maxValueBytes, true);
  return keyspace.dated(viewRecord(bytes, offset - start));
}
