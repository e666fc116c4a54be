import { type StateFormat, stateTransferHooks, encodeFinalState } from '@hypersync/consensus-kit';
import { readConfig } from './config.ts';
import { decodeDelta, encodeDelta, type Delta } from './delta.ts';
import { entryBytes, type Entry } from './entry.ts';
import * as image from './storage/image.ts';
import { valuesOf } from './objects.ts';
import { COUNTERS, tagOf, type LeafTag } from './address.ts';
import { ReplicaState } from './replica-state.ts';
import type { SequencePart } from './sequence/placement.ts';
import { pieces } from './sequence/sequence.ts';
import { joinedShares } from './types/counter.ts';
import { registerPayload } from './types/registers.ts';
import { encodeValue, type CrdtValue } from './value.ts';

const REGISTER = tagOf('lww-register') as LeafTag;
const NOTHING: Delta = deltaOf([], []);

/**
 * The state transferred between epochs: the visible state, renumbered as if the first member of the next epoch had
 * written it all. Every vector covers it from the start, and that member's dots continue after it.
 */
const stateFormat: StateFormat<Delta> = {
  label: 'crdt 1',
  write: (writer, held) => writer.raw(encodeDelta(held)),
  read(reader) {
    const held = decodeDelta(reader.raw(reader.remaining), 1);
    if (held === null || stateFrom(held) === null) reader.fail();
    return held ?? NOTHING;
  },
  entries(held) {
    const state = stateFrom(held)!;
    return state.names().map((key) => ({ key, values: valuesOf(state.node(key)).flatMap(plainValues) }));
  },
  adopt(entries, { config }) {
    const registers = entries.map(({ key, values }, i): Entry => {
      const payload = registerPayload(0, values.at(-1)!);
      return { author: 0, counter: i + 1, type: REGISTER, name: key, path: [], field: '', payload };
    });
    const bytes = registers.reduce((sum, entry) => sum + entryBytes(entry), 0);
    return bytes > readConfig(config).maxStateBytes ? null : deltaOf(registers, []);
  },
  image({ entries, parts, upTo }, { epoch, members }) {
    const names = members.map(({ id }) => id);
    const begun = new Map([
      [image.META, image.encodeMeta(epoch, names)],
      [image.CLOCK, image.encodeClock(names.map((_, i) => (i === 0 ? upTo[0]! : 0)))],
    ]);
    for (const entry of entries) begun.set(image.entryKey(entry), image.encodeEntry(entry));
    for (const { address, runs } of parts)
      for (const piece of runs.flatMap((run) => [...pieces(run)]))
        begun.set(image.runKey({ author: 0, counter: piece.start }), image.encodeRun(address, piece));
    return begun;
  },
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(state: ReplicaState): Uint8Array {
  const { entries, parts } = state.canonical();
  return encodeFinalState(stateFormat, deltaOf(entries, parts));
}

/** Renumbers the dots, keeping their order because it breaks ties in registers. Merges each counter's shares. */
function deltaOf(entries: readonly Entry[], parts: readonly SequencePart[]): Delta {
  let counter = 0;
  const renumbered = withJoinedCounters(entries).map((entry) => ({ ...entry, author: 0, counter: ++counter }));
  const flattened = parts.map(({ address, runs }) => {
    const contents = runs.map(({ content }) => content!);
    const content = typeof contents[0] === 'string' ? contents.join('') : (contents as Uint8Array[][]).flat();
    const run = {
      author: 0,
      start: counter + 1,
      length: content.length,
      parent: null,
      left: false,
      key: null,
      content,
    };
    counter += content.length;
    return { address, runs: [run] };
  });
  return { since: [0], base: [0], upTo: [counter], entries: renumbered, parts: flattened, kept: [], removed: [] };
}

function withJoinedCounters(entries: readonly Entry[]): readonly Entry[] {
  const nameOf = ({ type, name, path }: Entry): string => JSON.stringify([type, name, ...path]);
  const counters = Map.groupBy(
    entries.filter(({ type }) => COUNTERS.includes(type)),
    nameOf,
  );
  return entries.flatMap((entry) => {
    const shares = counters.get(nameOf(entry));
    if (shares === undefined) return [entry];
    return shares[0] === entry ? [{ ...entry, payload: joinedShares(shares) }] : [];
  });
}

function stateFrom({ upTo, entries, parts }: Delta): ReplicaState | null {
  const state = new ReplicaState(1);
  return state.restore(upTo, entries, parts) ? state : null;
}

/** Exports a value for another mechanism: registers as plain values, and other types in their read encoding. */
function plainValues(value: CrdtValue): readonly Uint8Array[] {
  if (value.type === 'mv-register') return value.values;
  if (value.type === 'lww-register') return value.value === null ? [] : [value.value];
  return [encodeValue(value)];
}
