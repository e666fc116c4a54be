import { encodeFinalState, readEntries, stateTransferHooks, type StateFormat } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { initialImage, readPastRumour } from './image.ts';
import type { RumourStore } from './rumour-store.ts';
import { writeTransferredState, type PastRumour, type TransferredState } from './transferred-state.ts';

/** The key under which rumours appear in mechanisms that require a key. */
const UNKEYED = 'value';
/** Maximum size of the state imported from another mechanism, which stays in memory for the whole epoch. */
const MAX_IMPORT_BYTES = 64 * 1024 * 1024;

/** Returns the recent rumours, oldest first, including those of earlier epochs. Depends only on the frontier. */
function latest(members: readonly NodeId[], store: RumourStore): readonly PastRumour[] {
  const published = store.frontier.reduce((sum, counter) => sum + counter, 0);
  const rumours = store.past.rumours.slice(published);
  const histories = members.map((_, origin) => store.historyOf(origin));
  for (let age = Math.max(...histories.map(({ length }) => length)); age > 0; age--) {
    for (const [origin, history] of histories.entries()) {
      const rumour = history.at(-age);
      if (age <= history.length) rumours.push({ origin: members[origin]!, value: rumour!.value });
    }
  }
  return rumours;
}

/**
 * Serves a read. A member ID selects that member's recent rumours, and an empty key or `value` selects all. Values
 * imported under the key come first.
 */
export function valuesUnder(key: string, members: readonly NodeId[], store: RumourStore): readonly Uint8Array[] {
  const rumours = latest(members, store);
  const wanted = key === '' || key === UNKEYED ? rumours : rumours.filter(({ origin }) => origin === key);
  const before = store.past.entries.find((entry) => entry.key === key)?.values ?? [];
  return [...before, ...wanted.map(({ value }) => value)];
}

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
    const rumours = unkeyed.map((value) => ({ origin: '', value }));
    return { rumours, entries: all.filter(({ key }) => key !== UNKEYED) };
  },
  image: (past, { epoch, members }) =>
    initialImage(
      epoch,
      members.map(({ id }) => id),
      past,
    ),
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(members: readonly NodeId[], store: RumourStore): Uint8Array {
  return encodeFinalState(stateFormat, { rumours: latest(members, store), entries: store.past.entries });
}
