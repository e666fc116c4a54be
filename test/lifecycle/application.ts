import type { KeyedValues } from '@hypersync/interface';
import { encodeWrite } from '@hypersync/kv-model';
import { KeyValue, type CommandContext, type StateMachine } from '@hypersync/state';

const CHUNK_BYTES = 256;

/** An application's state machine. It holds keys like the built-in state, but the host does not know that. */
export class Application implements StateMachine {
  readonly #keys = new KeyValue();

  apply(value: Uint8Array, { key }: CommandContext): Uint8Array | null {
    return this.#keys.apply(key === null ? value : encodeWrite({ key, value }));
  }

  read(key: string): readonly Uint8Array[] {
    return this.#keys.read(key);
  }

  snapshot(): Uint8Array {
    return this.#keys.snapshot();
  }

  restore(snapshot: Uint8Array): void {
    this.#keys.restore(snapshot);
  }

  entries(): readonly KeyedValues[] {
    return this.#keys.entries();
  }

  load(entries: readonly KeyedValues[]): void {
    this.#keys.load(entries);
  }
}

export class StreamingApplication extends Application {
  snapshotChunks(): readonly Uint8Array[] {
    const bytes = this.snapshot();
    const length = Math.ceil(bytes.length / CHUNK_BYTES);
    return Array.from({ length }, (_, i) => bytes.slice(i * CHUNK_BYTES, (i + 1) * CHUNK_BYTES));
  }

  async restoreChunks(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(chunk.slice());
    this.restore(Buffer.concat(all));
  }
}
