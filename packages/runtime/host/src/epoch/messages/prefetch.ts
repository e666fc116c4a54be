/**
 * @file The peer call with which a coordinator has a prospective member fetch a checkpoint. The coordinator repeats the
 * call to learn the progress. The request lists the coordinator's checkpoints, and asks for the last of them. The reply
 * is a status in JSON.
 */
import { count, oneOf, record } from '@hypersync/base/shape';
import { AbiReader, AbiWriter } from '@hypersync/interface';
import { decodeCheckpoint, encodeCheckpoint, type Checkpoint } from '@hypersync/state';

export const PREFETCH_TOPIC = 'prefetch';

const MAX_LISTED = 16;

/** How far a prospective member has got in fetching the state. */
export interface PrefetchStatus {
  /** With `unavailable`, no peer provides the checkpoint at present. */
  readonly phase: 'fetching' | 'indexing' | 'done' | 'unavailable';
  readonly bytes: number;
  readonly totalBytes: number;
}

export const isPrefetchStatus = record<PrefetchStatus>({
  phase: oneOf('fetching', 'indexing', 'done', 'unavailable'),
  bytes: count,
  totalBytes: count,
});

export function encodePrefetchRequest(checkpoints: readonly Checkpoint[]): Uint8Array {
  const writer = new AbiWriter(Number.MAX_SAFE_INTEGER, 1024);
  writer.list(checkpoints, (one) => writer.bytes(encodeCheckpoint(one)));
  return writer.written();
}

export function decodePrefetchRequest(bytes: Uint8Array): readonly Checkpoint[] {
  const reader = new AbiReader(bytes, true);
  const checkpoints = reader.list(() => decodeCheckpoint(reader.bytes()));
  if (checkpoints.length === 0 || checkpoints.length > MAX_LISTED)
    throw new RangeError(`the request must list 1 to ${MAX_LISTED} checkpoints`);
  return checkpoints;
}
