import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { BorderReader, BorderWriter } from '@hypersync/interface';
import { plainView } from '../grpc/frame-writer.ts';

/** A first byte that starts no UTF-8 text marks a write; any other value is only listed. 0xfc marks a state that members hand on. */
const PUT = 0xff;
const DELETE = 0xfe;
const COMPARE_PUT = 0xfd;
const COMPARE_DELETE = 0xfb;
const MARKS: readonly (number | undefined)[] = [PUT, DELETE, COMPARE_PUT, COMPARE_DELETE];

/** What happens to a key of the built-in state. */
export interface KeyWrite {
  readonly key: string;
  /** Null: the key goes. */
  readonly value: Uint8Array | null;
  /** Only if the key holds this; null: only if it holds nothing. Absent: in any case. */
  readonly expected?: Uint8Array | null;
}

const writer = new BorderWriter(Number.MAX_SAFE_INTEGER);

/** The value that a cluster with one order of all operations decides for it. In Node's pool: whoever keeps it for long copies it. */
export function encodeWrite({ key, value, expected }: KeyWrite): Uint8Array {
  writer.reset();
  if (expected === undefined) writer.byte(value === null ? DELETE : PUT);
  else writer.byte(value === null ? COMPARE_DELETE : COMPARE_PUT);
  writer.text(key);
  if (expected !== undefined) writer.flag(expected !== null);
  if (expected != null) writer.bytes(expected);
  const bytes = plainView(Buffer.allocUnsafe(writer.length + (value?.length ?? 0)));
  bytes.set(writer.written());
  if (value !== null) bytes.set(value, writer.length);
  return bytes;
}

/** Null for a value that `encodeWrite` did not make; one may begin with such a byte by chance. */
export function decodeWrite(bytes: Uint8Array): KeyWrite | null {
  const mark = bytes[0];
  if (!MARKS.includes(mark)) return null;
  try {
    const reader = new BorderReader(bytes, false);
    reader.byte();
    const key = reader.text();
    if (mark === PUT) return { key, value: reader.rest() };
    const compares = mark === COMPARE_PUT || mark === COMPARE_DELETE;
    const held = compares ? { expected: reader.flag() ? reader.bytes() : null } : {};
    if (mark === COMPARE_PUT) return { key, value: reader.rest(), ...held };
    reader.end();
    return { key, value: null, ...held };
  } catch {
    return null;
  }
}

/** Throws HS-2019 and HS-1008 for a key that not every mechanism takes: the next one has to hold what the present one held. */
export function demandKey(key: string, maxBytes: number = LIMITS.keyBytes): void {
  if (!key.isWellFormed())
    throw new HyperSyncError(codes.unsupportedOperation, 'The key has a lone surrogate: it is no text.');
  const size = Buffer.byteLength(key);
  if (size > maxBytes)
    throw new HyperSyncError(codes.limitExceeded, `The key has ${size} bytes, more than ${maxBytes}.`);
}
