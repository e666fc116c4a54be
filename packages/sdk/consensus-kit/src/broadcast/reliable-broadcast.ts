import { hashKey } from '../operations/hash-key.ts';
import { sha256 } from '../sha256.ts';
import type { StateWriter } from '../state-writer.ts';

/** A group of `n` members, of which at most `f` are Byzantine. `self` is this member's index among the sorted IDs. */
export interface Committee {
  readonly n: number;
  readonly f: number;
  readonly self: number;
}

/** The three phases of Bracha's broadcast. */
export type BroadcastStep = 'send' | 'echo' | 'ready';

/** A SEND, ECHO or READY message for one slot. */
export interface BroadcastStatement {
  readonly step: BroadcastStep;
  readonly slot: number;
  readonly payload: Uint8Array;
}

interface Candidate {
  readonly payload: Uint8Array;
  echoes: number;
  readies: number;
}

interface Slot {
  readonly candidates: Map<string, Candidate>;
  readonly echoed: Set<number>;
  readonly readied: Set<number>;
  /** The key of the first payload received from the slot's owner. */
  sent: string | null;
  saidEcho: boolean;
  saidReady: boolean;
  delivered: Uint8Array | null;
}

/**
 * Bracha's reliable broadcast ("Asynchronous Byzantine agreement protocols", 1987), with one instance per slot. Member
 * `slot % n` owns `slot`.
 *
 * With n > 3f, if one correct member delivers a value in a slot, all correct members deliver it, even if the owner is
 * Byzantine. A correct owner's value is always delivered. The protocol needs no signatures, only authenticated,
 * reliable FIFO links, such as `AgreementSeries` provides. The caller also passes this member's own statements to
 * `hear`.
 */
export class ReliableBroadcast {
  readonly #committee: Committee;
  readonly #slotLimit: number;
  readonly #accepts: (slot: number, payload: Uint8Array) => boolean;
  readonly #slots = new Map<number, Slot>();
  #says: BroadcastStatement[] = [];
  #fresh: number[] = [];
  #contradicting: number[] = [];

  /**
   * Creates the broadcast instances for slots 0 to `slots - 1`.
   * @param accepts A pure function that validates a payload. A rejected payload is not echoed, and so never delivered.
   * @throws RangeError unless n > 3f.
   */
  constructor(committee: Committee, slots: number, accepts: (slot: number, payload: Uint8Array) => boolean) {
    if (committee.n <= 3 * committee.f)
      throw new RangeError(`Reliable broadcast requires n > 3f, but n is ${committee.n} and f is ${committee.f}.`);
    this.#committee = committee;
    this.#slotLimit = slots;
    this.#accepts = accepts;
  }

  /** Returns the statements that this member must broadcast, in order, and clears them. */
  takeStatements(): BroadcastStatement[] {
    const says = this.#says;
    this.#says = [];
    return says;
  }

  /** Returns the slots delivered since the last call. */
  takeDelivered(): number[] {
    const fresh = this.#fresh;
    this.#fresh = [];
    return fresh;
  }

  /** Returns the members that, since the last call, sent conflicting SENDs or a second ECHO or READY for a slot. */
  takeContradicting(): number[] {
    const found = this.#contradicting;
    this.#contradicting = [];
    return found;
  }

  delivered(slot: number): Uint8Array | null {
    return this.#slots.get(slot)?.delivered ?? null;
  }

  /** Broadcasts a value in a slot that this member owns. Call it once per slot. */
  send(slot: number, payload: Uint8Array): void {
    if (slot % this.#committee.n !== this.#committee.self)
      throw new RangeError(`Slot ${slot} belongs to another member.`);
    this.#says.push({ step: 'send', slot, payload });
  }

  /** Records a statement that this member made before a restart, so that it is neither repeated nor contradicted. */
  recall({ step, slot }: BroadcastStatement): void {
    const state = this.#ensureSlot(slot);
    if (step === 'echo') state.saidEcho = true;
    if (step === 'ready') state.saidReady = true;
  }

  #ensureSlot(slot: number): Slot {
    const state = this.#slots.get(slot) ?? emptySlot();
    this.#slots.set(slot, state);
    return state;
  }

  /**
   * Processes a member's statement. Returns false if the slot is out of range, or if a SEND has an invalid payload or
   * does not come from the slot's owner. A contradiction is ignored, and reported only by `takeContradicting`.
   */
  hear(from: number, { step, slot, payload }: BroadcastStatement): boolean {
    if (slot >= this.#slotLimit) return false;
    const state = this.#ensureSlot(slot);
    switch (step) {
      case 'send':
        return this.#recordSend(from, slot, state, payload);
      case 'echo':
        this.#recordEcho(from, state, payload);
        break;
      case 'ready':
        this.#recordReady(from, state, payload);
        break;
    }
    this.#advance(slot, state);
    return true;
  }

  #recordSend(from: number, slot: number, state: Slot, payload: Uint8Array): boolean {
    if (from !== slot % this.#committee.n || !this.#accepts(slot, payload)) return false;
    const key = keyOf(payload);
    if (state.sent !== null) {
      if (state.sent !== key) this.#contradicting.push(from);
      return true;
    }
    state.sent = key;
    if (!state.saidEcho) {
      state.saidEcho = true;
      this.#says.push({ step: 'echo', slot, payload });
    }
    return true;
  }

  #recordEcho(from: number, state: Slot, payload: Uint8Array): void {
    if (!this.#recordFirst(from, state.echoed)) return;
    candidateOf(state, payload).echoes++;
  }

  #recordReady(from: number, state: Slot, payload: Uint8Array): void {
    if (!this.#recordFirst(from, state.readied)) return;
    candidateOf(state, payload).readies++;
  }

  /**
   * Returns true for a member's first ECHO or READY in a slot. Links never duplicate, so a second one is a violation.
   */
  #recordFirst(from: number, heard: Set<number>): boolean {
    if (heard.has(from)) this.#contradicting.push(from);
    else {
      heard.add(from);
      return true;
    }
    return false;
  }

  /**
   * Applies Bracha's thresholds. More than (n + f) / 2 ECHOs exist for at most one payload, because two such sets share
   * a correct member. Any f + 1 READYs include one from a correct member. Any 2f + 1 READYs include f + 1 from correct
   * members, which make every correct member send READY too, so the payload can be delivered.
   */
  #advance(slot: number, state: Slot): void {
    const { n, f } = this.#committee;
    for (const { payload, echoes, readies } of state.candidates.values()) {
      if (!state.saidReady && (2 * echoes > n + f || readies > f)) {
        state.saidReady = true;
        this.#says.push({ step: 'ready', slot, payload });
      }
      if (state.delivered === null && readies > 2 * f) {
        state.delivered = payload;
        this.#fresh.push(slot);
      }
    }
  }

  clone(): ReliableBroadcast {
    const copy = new ReliableBroadcast(this.#committee, this.#slotLimit, this.#accepts);
    for (const [slot, state] of this.#slots)
      copy.#slots.set(slot, {
        ...state,
        candidates: new Map([...state.candidates].map(([key, candidate]) => [key, { ...candidate }])),
        echoed: new Set(state.echoed),
        readied: new Set(state.readied),
      });
    copy.#says = [...this.#says];
    copy.#fresh = [...this.#fresh];
    copy.#contradicting = [...this.#contradicting];
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#slots, (writer, slot) => {
      writer.map(slot.candidates, (w, { echoes, readies }) => void w.data([echoes, readies]));
      writer.set(slot.echoed).set(slot.readied);
      writer.data([slot.sent, slot.saidEcho, slot.saidReady, slot.delivered]);
    });
    state.list(this.#says, (writer, { step, slot, payload }) => void writer.data([step, slot, payload]));
    state.data([this.#fresh, this.#contradicting]);
  }
}

function emptySlot(): Slot {
  return {
    candidates: new Map(),
    echoed: new Set(),
    readied: new Set(),
    sent: null,
    saidEcho: false,
    saidReady: false,
    delivered: null,
  };
}

function candidateOf(state: Slot, payload: Uint8Array): Candidate {
  const key = keyOf(payload);
  const known = state.candidates.get(key) ?? { payload, echoes: 0, readies: 0 };
  state.candidates.set(key, known);
  return known;
}

/** Payloads up to this many bytes are their own key. Longer ones are hashed. */
const SHORT = 256;

/** Returns a unique key. The prefix prevents a short payload from colliding with a digest. */
function keyOf(payload: Uint8Array): string {
  if (payload.length <= SHORT) return `p${String.fromCharCode(...payload)}`;
  return `d${hashKey(sha256(payload))}`;
}
