import type { StoredEntry } from '@hypersync/host';
import type { KeyChange, KeyEntry } from '@hypersync/kv-model';
import { fieldBytes } from '@hypersync/network/protobuf';
import { WatchResponseSchema } from '../generated/rpc_pb.ts';
import { NUMBER_BYTES, type Answer } from './answer.ts';
import type { Body } from './body.ts';
import { encodeEvent, eventBytes, eventChunks, type Chunk, type EntryView } from './wire.ts';

const EVENTS_FIELD = WatchResponseSchema.field.events.number;
const NO_ENTRY = 0;

/** A cache of {@link eventOf}. An entry goes away with its change. */
const encodedChanges = new WeakMap<KeyChange, Uint8Array>();

/** Returns the field of a `WatchResponse` that holds a change. It is encoded once for all watches that share it. */
export function eventOf(change: KeyChange): Uint8Array {
  let event = encodedChanges.get(change);
  if (event === undefined) {
    const { type, entry, previous } = change;
    event = encodeEvent(EVENTS_FIELD, viewOf(entry, type === 'delete'), previous ? viewOf(previous, false) : null);
    encodedChanges.set(change, event);
  }
  return event;
}

function viewOf(entry: KeyEntry, isDeleted: boolean): EntryView {
  const { key, value, createRevision, modRevision, version, lease, wideLease } = entry;
  const bytes = Buffer.concat([key, value]);
  const size = isDeleted ? -1 : value.length;
  return { bytes, keyAt: 0, keyLength: key.length, size, createRevision, modRevision, version, lease, wideLease };
}

/** The events of one response of a watch, by locator. */
class Fragment implements Body {
  length = 0;
  /** Two numbers for each event: the locator of its entry, and the locator of the previous entry or `NO_ENTRY`. */
  readonly locators: number[] = [];
  readonly #answer: Answer;

  constructor(answer: Answer) {
    this.#answer = answer;
  }

  *chunks(): Generator<Chunk> {
    const { reader } = this.#answer;
    for (let at = 0; at < this.locators.length; at += 2) {
      const [entry = NO_ENTRY, previous = NO_ENTRY] = this.locators.slice(at, at + 2);
      yield* eventChunks(
        EVENTS_FIELD,
        reader,
        reader.entryAt(entry),
        previous === NO_ENTRY ? null : reader.entryAt(previous),
      );
      yield null;
    }
  }
}

/** Collects the events of a watch, and divides them into responses. */
export class Events {
  readonly #answer: Answer;
  readonly #fragmentBytes: number;
  readonly #fragments: Fragment[] = [];

  /** @param fragmentBytes A response ends before the event that would make it this large. */
  constructor(answer: Answer, fragmentBytes: number) {
    this.#answer = answer;
    this.#fragmentBytes = fragmentBytes;
  }

  get fragments(): readonly Body[] {
    return this.#fragments;
  }

  add(entry: StoredEntry, previous: StoredEntry | null): void {
    const size = fieldBytes(eventBytes(entry, previous));
    let fragment = this.#fragments.at(-1);
    if (fragment === undefined || fragment.length + size >= this.#fragmentBytes) {
      fragment = new Fragment(this.#answer);
      this.#fragments.push(fragment);
    }
    fragment.length += size;
    fragment.locators.push(entry.locator, previous?.locator ?? NO_ENTRY);
    this.#answer.use(2 * NUMBER_BYTES);
  }
}
