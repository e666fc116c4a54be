import type { KeyedValues } from '@hypersync/interface';
import { decodeWrite } from '@hypersync/kv-model';
import type { CommandContext, StateMachine } from '@hypersync/state';

const text = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);

/**
 * A state machine that records every command (the key, for a write) each time it is applied. A read returns their
 * number.
 */
export class CommandLog implements StateMachine {
  commands: string[] = [];

  apply(command: Uint8Array, { key }: CommandContext): null {
    this.commands.push(key ?? decodeWrite(command)?.key ?? text(command));
    return null;
  }

  read(): readonly Uint8Array[] {
    return [new TextEncoder().encode(`${this.commands.length}`)];
  }

  snapshot(): Uint8Array {
    return new TextEncoder().encode(JSON.stringify(this.commands));
  }

  restore(snapshot: Uint8Array): void {
    this.commands = JSON.parse(text(snapshot)) as string[];
  }

  entries(): readonly KeyedValues[] {
    return [...new Set(this.commands)].sort().map((key) => ({ key, values: [Uint8Array.of(1)] }));
  }

  load(entries: readonly KeyedValues[]): void {
    this.commands = entries.map(({ key }) => key);
  }
}

const CHUNK_COMMANDS = 16;

/** A command log that streams its snapshots. Only the last chunk changes when commands are added. */
export class StreamingCommandLog extends CommandLog {
  snapshotChunks(): readonly Uint8Array[] {
    return Array.from({ length: Math.ceil(this.commands.length / CHUNK_COMMANDS) }, (_, i) =>
      new TextEncoder().encode(JSON.stringify(this.commands.slice(i * CHUNK_COMMANDS, (i + 1) * CHUNK_COMMANDS))),
    );
  }

  async restoreChunks(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.commands = [];
    for await (const chunk of chunks) this.commands.push(...(JSON.parse(text(chunk)) as string[]));
  }
}
