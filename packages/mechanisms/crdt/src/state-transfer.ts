import { type StateFormat, stateTransferHooks, encodeFinalState } from '@hypersync/consensus-kit';
import { META } from '@hypersync/consensus-kit/leaderless';
import { hasFeature, readConfig } from './config.ts';
import { decodeDelta, encodeDelta, type Delta } from './delta.ts';
import { entryBytes, isImportRecord, isReset, type Entry, type NewEntry } from './entry.ts';
import { deltaOfEdit } from './edit.ts';
import { entryFootprint } from './footprint.ts';
import { encodeObject } from './keyed/binary.ts';
import * as image from './storage/image.ts';
import type { ObjectNode } from './object-tree.ts';
import { unpack } from './packed.ts';
import { COUNTERS, LWW_REGISTER, MV_REGISTER, TOP_LEVEL } from './address.ts';
import { ReplicaState } from './replica-state.ts';
import { joinContents } from './sequence/content.ts';
import { RunIndex } from './sequence/run-index.ts';
import { placementOf, type SequencePart } from './sequence/placement.ts';
import { MAX_RUN_ELEMENTS, pieces } from './sequence/sequence.ts';
import { counterTotal, firstShare } from './types/counter.ts';
import { lastWritten, registerPayload } from './types/registers.ts';

const NOTHING: Delta = { since: [0], base: [0], upTo: [0], entries: [], parts: [], kept: [], removed: [] };

/**
 * The state transferred between epochs: the visible state, renumbered as if the first member of the next epoch had
 * written it all. Every vector covers it from the start, and that member's dots continue after it.
 */
const stateFormat: StateFormat<Delta> = {
  label: 'crdt 1',
  write: (writer, held) => writer.raw(encodeDelta(held)),
  read(reader) {
    const held = decodeDelta(reader.raw(reader.remaining), 1);
    if (held === null || placementOf(held.parts, [0], new RunIndex(), () => null) === null) reader.fail();
    return held ?? NOTHING;
  },
  entries(held) {
    const state = new ReplicaState(1);
    state.restore(held.upTo, held.entries, held.parts);
    return state.names().map((key) => ({ key, values: plainValues(state.node(key)!) }));
  },
  adopt(entries, init) {
    const sizeOf = hasFeature(init, 'stateRequests') ? entryFootprint : entryBytes;
    const registers: NewEntry[] = [];
    let room = readConfig(init.config).maxStateBytes;
    for (const { key, values } of entries) {
      const payload = registerPayload(0, values.at(-1)!);
      const register: NewEntry = { type: LWW_REGISTER, name: key, path: TOP_LEVEL, field: '', payload };
      room -= sizeOf(register);
      if (room < 0) return null;
      registers.push(register);
    }
    return deltaOf(registers, []);
  },
  image({ entries, parts, upTo }, init) {
    const { epoch, members } = init;
    const maxElements = hasFeature(init, 'stateRequests') ? undefined : MAX_RUN_ELEMENTS;
    const names = members.map(({ id }) => id);
    const begun = new Map([
      [META, image.encodeMeta(epoch, names)],
      [image.CLOCK, image.encodeClock(names.map((_, i) => (i === 0 ? upTo[0]! : 0)))],
    ]);
    for (const entry of entries) begun.set(image.entryKey(entry), image.encodeEntry(entry));
    for (const { address, runs } of parts)
      for (const piece of runs.values().flatMap((run) => pieces(run, maxElements)))
        begun.set(image.runKey({ author: 0, counter: piece.start }), image.encodeRun(address, piece));
    return begun;
  },
};

export const heritage = stateTransferHooks(stateFormat);

/** Encodes the final state of the epoch. All members produce the same bytes. */
export function encodeSealedState(state: ReplicaState): Uint8Array {
  const { entries, parts } = state.canonical();
  const values = entries.filter((entry) => !isImportRecord(entry));
  return encodeFinalState(stateFormat, deltaOf(withJoinedCounters(state, values), parts));
}

/** Renumbers the dots, keeping their order because it breaks ties in registers. */
function deltaOf(entries: readonly NewEntry[], parts: readonly SequencePart[]): Delta {
  if (entries.length + parts.length === 0) return NOTHING;
  const point = { parent: null, left: false };
  const insertions = parts.map(({ address, runs }) => {
    return { address, point, content: joinContents(runs.map(({ content }) => content!)) };
  });
  return deltaOfEdit({ entries, insertions, remove: [] }, [0], 0);
}

/** Replaces the shares and resets of each counter with one share. */
function withJoinedCounters(state: ReplicaState, entries: readonly Entry[]): readonly Entry[] {
  return entries.flatMap((entry) => {
    if (!COUNTERS.includes(entry.type)) return entry;
    const all = state.node(entry.name, entry.path)!.entries(entry.type);
    return all.find((each) => !isReset(each)) === entry ? { ...entry, payload: firstShare(counterTotal(all)) } : [];
  });
}

/** Exports a key for another mechanism: registers as plain values, and other types in their read encoding. */
function plainValues(node: ObjectNode): readonly Uint8Array[] {
  const byType = node.types().map((type) => {
    if (type === MV_REGISTER) return node.entries(type).map(({ payload }) => unpack(payload));
    return [type === LWW_REGISTER ? lastWritten(node.entries(type)) : encodeObject(node, type)];
  });
  return byType.length === 1 ? byType[0]! : byType.flat();
}
