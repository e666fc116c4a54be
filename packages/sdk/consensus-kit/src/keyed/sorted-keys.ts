const MAX_CHUNK = 512;

/** Orders strings as their UTF-8 bytes. That differs from `<` only for characters above U+FFFF. */
export function compareKeys(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x !== y) return rankOf(x) - rankOf(y);
  }
  return a.length - b.length;
}

/** Moves the surrogates above all other code units. */
function rankOf(unit: number): number {
  return unit >= 0xd800 && unit <= 0xdfff ? unit + 0x10000 : unit;
}

/** A set of keys in the order of a scan. It is a list of sorted chunks, none of which is empty. */
export class SortedKeys {
  #chunks: string[][] = [];

  add(key: string): void {
    const at = Math.min(this.#chunkOf(key), this.#chunks.length - 1);
    const chunk = this.#chunks[at];
    if (chunk === undefined) return void this.#chunks.push([key]);
    const index = indexIn(chunk, key);
    if (chunk[index] === key) return;

    chunk.splice(index, 0, key);
    if (chunk.length > MAX_CHUNK) this.#chunks.splice(at + 1, 0, chunk.splice(MAX_CHUNK / 2));
  }

  delete(key: string): void {
    const at = this.#chunkOf(key);
    const chunk = this.#chunks[at] ?? [];
    const index = indexIn(chunk, key);
    if (chunk[index] !== key) return;

    chunk.splice(index, 1);
    if (chunk.length === 0) this.#chunks.splice(at, 1);
  }

  /** Yields the keys from `first` on. The set must not change meanwhile. */
  *from(first: string): Generator<string> {
    for (let at = this.#chunkOf(first); at < this.#chunks.length; at++) {
      const chunk = this.#chunks[at]!;
      for (let index = indexIn(chunk, first); index < chunk.length; index++) yield chunk[index]!;
    }
  }

  clone(): SortedKeys {
    const copy = new SortedKeys();
    copy.#chunks = this.#chunks.map((chunk) => chunk.slice());
    return copy;
  }

  #chunkOf(key: string): number {
    return lowerBound(this.#chunks.length, (at) => this.#chunks[at]!.at(-1)!, key);
  }
}

function indexIn(chunk: readonly string[], key: string): number {
  return lowerBound(chunk.length, (index) => chunk[index]!, key);
}

/** Returns the first index whose key is not below `key`, or `length`. */
function lowerBound(length: number, keyAt: (index: number) => string, key: string): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareKeys(keyAt(middle), key) < 0) low = middle + 1;
    else high = middle;
  }
  return low;
}
