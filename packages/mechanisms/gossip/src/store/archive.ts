import { SortedKeys, type StateWriter } from '@hypersync/consensus-kit';
import type { KeyedValues } from '@hypersync/interface';
import { idOf, type Rumour } from '../rumour.ts';
import { decodeBatch, isEvent, writeItems, type GossipEvent, type Item, type RestoredBatch } from './items.ts';

/** The memory that an item needs in addition to its value. */
const OVERHEAD_BYTES = 256;

/** Orders imports by Lamport time, and concurrent ones by writer. */
interface Version {
  readonly stamp: number;
  readonly writer: number;
}

const INHERITED: Version = { stamp: -1, writer: 0 };

/**
 * The events and read-only keys that the lineage has inherited, or that were restored from backups. Its content does
 * not depend on the order in which the pinned rumours of different origins arrive.
 */
export class Archive {
  readonly #inherited: Item[] = [];
  readonly #inheritedEvents: GossipEvent[] = [];
  readonly #batches = new Map<string, RestoredBatch & Version>();
  /** The earliest import of each restored event. Concurrent imports of one backup give its events the same IDs. */
  readonly #firstImports = new Map<string, Version>();
  readonly #entries = new Map<string, { readonly version: Version; readonly values: Uint8Array[] }>();
  readonly #keys = new SortedKeys();
  #bytes = 0;

  static sizeOf(items: readonly Item[]): number {
    return items.reduce((sum, { value }) => sum + value.length + OVERHEAD_BYTES, 0);
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The inherited events, followed by the inherited values in the order of their keys. */
  get inherited(): readonly Item[] {
    return this.#inherited;
  }

  get inheritedEvents(): readonly GossipEvent[] {
    return this.#inheritedEvents;
  }

  get restoredEvents(): readonly GossipEvent[] {
    const batches = [...this.#batches.values()].sort(compareVersions);
    return batches.flatMap((batch) => this.#firstRestoredBy(batch));
  }

  get keys(): Pick<SortedKeys, 'from'> {
    return this.#keys;
  }

  /** All keys, in the order of a sealed state. */
  get entries(): readonly KeyedValues[] {
    return [...this.#entries.keys()].sort().map((key) => ({ key, values: this.valuesOf(key) }));
  }

  valuesOf(key: string): readonly Uint8Array[] {
    return this.#entries.get(key)?.values ?? [];
  }

  /** Returns the events of a pinned rumour that no earlier import has restored. */
  eventsIn(rumour: Rumour): readonly GossipEvent[] {
    return this.#firstRestoredBy(this.#batches.get(idOf(rumour.origin, rumour.counter))!);
  }

  #firstRestoredBy(batch: RestoredBatch & Version): readonly GossipEvent[] {
    return batch.items.filter(isEvent).filter(({ id }) => this.#firstImports.get(id) === batch);
  }

  inherit(items: readonly Item[]): void {
    this.#bytes += Archive.sizeOf(items);
    for (const item of items) {
      this.#inherited.push(item);
      if (isEvent(item)) this.#inheritedEvents.push(item);
      else this.#addValue(item.key, item.value, INHERITED);
    }
  }

  /** Applies the rumours that were appended to `pinned` since the last call. */
  catchUp(pinned: readonly Rumour[]): void {
    for (const rumour of pinned.slice(this.#batches.size)) {
      const batch = { ...decodeBatch(rumour.value), writer: rumour.origin };
      this.#batches.set(idOf(rumour.origin, rumour.counter), batch);
      this.#bytes += Archive.sizeOf(batch.items);
      for (const item of batch.items) {
        if (isEvent(item)) this.#addEvent(item.id, batch);
        else this.#addValue(item.key, item.value, batch);
      }
    }
  }

  #addEvent(id: string, version: Version): void {
    const first = this.#firstImports.get(id);
    if (first === undefined || compareVersions(version, first) < 0) this.#firstImports.set(id, version);
  }

  #addValue(key: string, value: Uint8Array, version: Version): void {
    const held = this.#entries.get(key);
    this.#keys.add(key);
    if (held === undefined || compareVersions(version, held.version) > 0) {
      this.#entries.set(key, { version, values: [value] });
    } else if (compareVersions(version, held.version) === 0) held.values.push(value);
  }

  /** Returns a copy of the inherited part. `catchUp` adds the rest. */
  clone(): Archive {
    const copy = new Archive();
    copy.inherit(this.#inherited);
    return copy;
  }

  writeTo(state: StateWriter): void {
    writeItems(state, this.#inherited);
  }
}

function compareVersions(a: Version, b: Version): number {
  return a.stamp - b.stamp || a.writer - b.writer;
}
