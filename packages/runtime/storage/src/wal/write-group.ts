import { MAX_REPLY_BYTES } from '@hypersync/base/limits';
import { AbiReader, AbiWriter, type StoreOp } from '@hypersync/interface';

/** Limit on buffered writes. It equals the most that one step can produce; more means that the disk is far too slow. */
const MAX_CONTENT = MAX_REPLY_BYTES;
/** An upper bound on the bytes that the type and the lengths of one write take. */
const FRAMING_BYTES = 12;

/**
 * The writes that go into one log record. `content` is their encoding, and a put refers to its value by offsets into
 * it.
 *
 * Each write is a type byte followed by length-prefixed fields: 0, key, value (put); 1, key (delete); or 2, from, to
 * (range delete, excluding `to`).
 */
export interface WriteGroup {
  readonly content: Uint8Array;
  readonly writes: readonly GroupedWrite[];
}

type GroupedWrite =
  | Exclude<StoreOp, { readonly op: 'put' }>
  | { readonly op: 'put'; readonly key: string; readonly from: number; readonly to: number };

/** Buffers and encodes writes until they are taken as a group. */
export class WriteGroupBuilder {
  readonly #writer = new AbiWriter(MAX_CONTENT, 64 * 1024);
  #writes: GroupedWrite[] = [];

  /** The encoded size so far, in bytes. */
  get length(): number {
    return this.#writer.length;
  }

  /** Like `add` for each write, but grows the buffer only once. */
  addAll(writes: readonly StoreOp[]): void {
    let bytes = 0;
    for (const write of writes) {
      bytes += FRAMING_BYTES + (write.op === 'delete-range' ? write.from.length + write.to.length : write.key.length);
      if (write.op === 'put') bytes += write.value.length;
    }
    this.#writer.expect(bytes);
    for (const write of writes) this.add(write);
  }

  /**
   * Adds a write, copying its value.
   *
   * @throws RangeError if the buffer limit is exceeded.
   */
  add(write: StoreOp): void {
    const writer = this.#writer;
    if (write.op === 'put') {
      const { key, value } = write;
      writer.byte(0);
      writer.text(key);
      writer.bytes(value);
      this.#writes.push({ op: 'put', key, from: writer.length - value.length, to: writer.length });
      return;
    }
    if (write.op === 'delete') {
      writer.byte(1);
      writer.text(write.key);
    } else {
      writer.byte(2);
      writer.text(write.from);
      writer.text(write.to);
    }
    this.#writes.push(write);
  }

  take(): WriteGroup {
    const group = { content: this.#writer.take(), writes: this.#writes };
    this.#writes = [];
    return group;
  }
}

/**
 * Decodes a write group.
 *
 * @throws RangeError or TypeError if it is malformed.
 */
export function readGroup(content: Uint8Array): WriteGroup {
  const reader = new AbiReader(content, false);
  const writes: GroupedWrite[] = [];
  while (!reader.atEnd) writes.push(readWrite(reader, content.byteOffset));
  return { content, writes };
}

function readWrite(reader: AbiReader, start: number): GroupedWrite {
  const op = reader.byte();
  if (op === 1) return { op: 'delete', key: reader.text() };
  if (op === 2) return { op: 'delete-range', from: reader.text(), to: reader.text() };
  if (op !== 0) throw new RangeError(`unknown write type ${op}`);
  const key = reader.text();
  const value = reader.bytes();
  const from = value.byteOffset - start;
  return { op: 'put', key, from, to: from + value.length };
}
