import { encodeFinalState, readEntries, stateTransferHooks, type StateFormat } from '@hypersync/consensus-kit';
import type { Replica } from './replica.ts';
import { initialImage, readPastRumour } from './store/image.ts';
import { NO_ORIGIN, UNKEYED, writeTransferredState, type TransferredState } from './store/transferred-state.ts';
import { recentEvents } from './views.ts';

/** Maximum size of the state imported from another mechanism, which stays in memory for the whole epoch. */
const MAX_IMPORT_BYTES = 64 * 1024 * 1024;

const stateFormat: StateFormat<TransferredState> = {
  label: 'gossip 1',
  write: writeTransferredState,
  read(reader) {
    const rumours = reader.list(reader.remaining, readPastRumour);
    const entries = readEntries(reader);
    if (entries.some(({ key }) => key === UNKEYED)) reader.fail();
    return { rumours, entries };
  },
  entries({ rumours, entries }) {
    if (rumours.length === 0) return entries;
    return [...entries, { key: UNKEYED, values: rumours.map(({ value }) => value) }];
  },
  adopt(all) {
    const bytes = all.flatMap(({ values }) => values).reduce((sum, { length }) => sum + length, 0);
    if (bytes > MAX_IMPORT_BYTES) return null;
    const unkeyed = all.find(({ key }) => key === UNKEYED)?.values ?? [];
    const rumours = unkeyed.map((value) => ({ origin: NO_ORIGIN, value }));
    return { rumours, entries: all.filter(({ key }) => key !== UNKEYED) };
  },
  image: initialImage,
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(replica: Replica): Uint8Array {
  return encodeFinalState(stateFormat, { rumours: recentEvents(replica), entries: replica.archive.entries });
}
