import { EMPTY, type Register, type Tag } from './register.ts';

/** A typed array takes about 200 bytes beyond its content, which is more than a key counts toward `maxBytes`. */
const MAX_PACKED_BYTES = 128;

/** An unsigned register whose value is a string with one character per byte. */
interface Packed extends Tag {
  readonly text: string;
}

/** A replica's registers by key, in order of insertion. It keeps short values in a compact form. */
export class RegisterTable {
  #held = new Map<string, Register | Packed>();

  constructor(registers: Iterable<readonly [string, Register]> = []) {
    for (const [key, register] of registers) this.set(key, register);
  }

  get size(): number {
    return this.#held.size;
  }

  has(key: string): boolean {
    return this.#held.has(key);
  }

  get(key: string): Register | undefined {
    const held = this.#held.get(key);
    return held && unpack(held);
  }

  set(key: string, register: Register): void {
    this.#held.set(key, pack(register));
  }

  delete(key: string): void {
    this.#held.delete(key);
  }

  *[Symbol.iterator](): Generator<readonly [string, Register]> {
    for (const [key, held] of this.#held) yield [key, unpack(held)];
  }

  clone(): RegisterTable {
    const copy = new RegisterTable();
    copy.#held = new Map(this.#held);
    return copy;
  }
}

function pack(register: Register): Register | Packed {
  const { tag, value, signature, isDeleted } = register;
  if (isDeleted === true || signature.length > 0 || value.length > MAX_PACKED_BYTES) return register;
  return { ts: tag.ts, writer: tag.writer, text: Reflect.apply(String.fromCharCode, null, value) as string };
}

function isPacked(held: Register | Packed): held is Packed {
  return 'text' in held;
}

function unpack(held: Register | Packed): Register {
  if (!isPacked(held)) return held;
  const { ts, writer, text } = held;
  const value = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) value[i] = text.charCodeAt(i);
  return { tag: { ts, writer }, value, signature: EMPTY };
}
