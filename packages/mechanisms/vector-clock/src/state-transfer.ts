import {
  type StateFormat,
  type FinalState,
  stateTransferHooks,
  readEntries,
  ByteWriter,
  encodeStorageOwner,
  Writers,
  toRecord,
  type Vector,
  writeEntries,
  zeroVector,
} from '@hypersync/consensus-kit';
import { META } from '@hypersync/consensus-kit/leaderless';
import type { Epoch, KeyedValues, NodeId } from '@hypersync/interface';
import { encodeSiblings, fits, INHERITED_COUNTER, type DottedStore } from './dotted-store.ts';
import { CLOCK, encodeClock, siblingsKey } from './image.ts';

/**
 * The state transferred between epochs: the siblings of each key. Vectors restart from zero in the next epoch.
 * Transferred siblings get `INHERITED_COUNTER`, so every event without `KEEPS_INHERITED` replaces them.
 */
const stateFormat: StateFormat<readonly KeyedValues[]> = {
  label: 'vector-clock 1',
  write: writeEntries,
  read: readEntries,
  entries: (held) => held,
  adopt: (entries) => (fits(entries) ? entries : null),
  image(held, init) {
    const writers = new Writers(init);
    const zero = zeroVector(writers.count);
    const image = new Map([
      [META, encodeStorageOwner(init.epoch, writers)],
      [CLOCK, encodeClock(zero, zero, zero)],
    ]);
    for (const { key, values } of held) {
      const siblings = values.map((value) => ({ author: 0, counter: INHERITED_COUNTER, value }));
      image.set(siblingsKey(key), encodeSiblings(siblings));
    }
    return image;
  },
};

export const heritage = stateTransferHooks(stateFormat);

/** Returns the final position and state of the epoch. All members produce the same bytes. */
export function finalState(
  epoch: Epoch,
  members: readonly NodeId[],
  cut: Vector,
  store: DottedStore,
): FinalState<'causal'> {
  const dot = { node: members[0]!, counter: cut[0]! };
  const position = { class: 'causal', epoch, dot, context: toRecord(members, cut) } as const;
  const held = store.entries().map(([key, siblings]) => ({ key, values: siblings.map(({ value }) => value) }));
  // A buffer that grows by doubling would exceed what the sandbox lets one step allocate.
  const writer = new ByteWriter(store.bytes + 64).string(stateFormat.label);
  stateFormat.write(writer, held);
  return { position, state: writer.finish() };
}
