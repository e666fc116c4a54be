import { BorderReader, BorderWriter, type StoreOp } from '@hypersync/interface';
import { MAX_REPLY_BYTES } from '../../sandbox/abi.ts';

/** What may wait for the disk at once: all that one step can ask for, and more means that the disk is far too slow. */
const MAX_CONTENT = MAX_REPLY_BYTES;

/** Writes that go to the disk together, and their form there; a value is the part of it between two offsets. */
export interface WriteGroup {
  readonly content: Uint8Array;
  readonly writes: readonly GroupedWrite[];
}

type GroupedWrite =
  | Exclude<StoreOp, { readonly op: 'put' }>
  | { readonly op: 'put'; readonly key: string; readonly from: number; readonly to: number };

/** Gathers writes until they go. */
export class WriteGatherer {
  readonly #writer = new BorderWriter(MAX_CONTENT, 64 * 1024);
  #writes: GroupedWrite[] = [];

  /** Of the content so far. */
  get length(): number {
    return this.#writer.length;
  }

  /** Copies the value. Throws RangeError when far too much has come together. */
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

/** Throws RangeError or TypeError on anything that no gatherer wrote. */
export function readGroup(content: Uint8Array): WriteGroup {
  const reader = new BorderReader(content, false);
  const writes: GroupedWrite[] = [];
  while (!reader.atEnd) writes.push(readWrite(reader, content.byteOffset));
  return { content, writes };
}

function readWrite(reader: BorderReader, start: number): GroupedWrite {
  const op = reader.byte();
  if (op === 1) return { op: 'delete', key: reader.text() };
  if (op === 2) return { op: 'delete-range', from: reader.text(), to: reader.text() };
  if (op !== 0) throw new RangeError(`unknown write ${op}`);
  const key = reader.text();
  const value = reader.bytes();
  const from = value.byteOffset - start;
  return { op: 'put', key, from, to: from + value.length };
}
