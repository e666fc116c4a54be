import type { Micros, NodeId } from '@hypersync/interface';
import { ByteReader, ByteWriter, type StateWriter } from '@hypersync/consensus-kit';

/**
 * The kind of event in an audit entry. `standing` is a change of a peer's status. All kinds except `convicted` reflect
 * only this node's view.
 */
export type AuditKind = 'suspected' | 'standing' | 'proven' | 'refuted' | 'decided' | 'convicted' | 'released';

const KINDS: readonly AuditKind[] = ['suspected', 'standing', 'proven', 'refuted', 'decided', 'convicted', 'released'];

/** One entry of the audit trail. Repeated events are merged into one entry with a count. */
export interface AuditEntry {
  /** Orders entries by first occurrence. Gaps are evicted entries. */
  readonly sequence: number;
  readonly member: NodeId;
  readonly kind: AuditKind;
  /** The suspicion, the peer's new status or the offense. For `refuted`, the falsely accused member. */
  readonly detail: string;
  readonly first: Micros;
  readonly last: Micros;
  readonly count: number;
  /** The encoded evidence, or empty if there is none. */
  readonly proof: Uint8Array;
}

const VERSION = 1;
const MAX_DETAIL = 128;
const MAX_ENTRIES = 1 << 20;
const MAX_ID = 64;
const NO_PROOF = new Uint8Array(0);

/**
 * Records a guard's observations and actions for later investigation. It is bounded per member, so that events about
 * one member cannot evict entries about another. Entries with evidence are evicted last.
 */
export class AuditTrail {
  readonly #perMember: number;
  readonly #maxProof: number;
  #next = 1;
  #byMember = new Map<NodeId, AuditEntry[]>();

  constructor(perMember: number, maxProof: number) {
    this.#perMember = perMember;
    this.#maxProof = maxProof;
  }

  /**
   * Records an event. An event without a proof is merged into the member's latest entry of the same kind and detail:
   * always for a suspicion, and for other kinds only if no entry of that member follows. Beyond the member's limit, the
   * oldest entry without a proof is evicted, or the oldest entry if all have proofs.
   */
  note(now: Micros, member: NodeId, kind: AuditKind, detail: string, count = 1, proof: Uint8Array = NO_PROOF): void {
    let entries = this.#byMember.get(member);
    if (entries === undefined) this.#byMember.set(member, (entries = []));
    const at = entries.findLastIndex((entry) => entry.kind === kind && entry.detail === detail);
    const known = entries[at];
    if (known !== undefined && proof.length === 0 && (kind === 'suspected' || at === entries.length - 1)) {
      entries[at] = { ...known, last: now, count: known.count + count };
      return;
    }
    entries.push({ sequence: this.#next++, member, kind, detail, first: now, last: now, count, proof });
    if (entries.length > this.#perMember) {
      const oldestWithoutProof = entries.findIndex((entry) => entry.proof.length === 0);
      entries.splice(Math.max(0, oldestWithoutProof), 1);
    }
  }

  /** Returns all entries, oldest first. */
  entries(): AuditEntry[] {
    return [...this.#byMember.values()].flat().sort((a, b) => a.sequence - b.sequence);
  }

  encode(): Uint8Array {
    return new ByteWriter(1024)
      .u8(VERSION)
      .list(this.entries(), (w, entry) => {
        w.varint(entry.sequence).string(entry.member).u8(KINDS.indexOf(entry.kind)).string(entry.detail);
        w.varint(entry.first).varint(entry.last).varint(entry.count).bytes(entry.proof);
      })
      .finish();
  }

  /** Replaces the trail with an exported one. Returns false and changes nothing if the bytes are invalid. */
  restore(bytes: Uint8Array): boolean {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== VERSION) reader.fail();
    const entries = new Map<NodeId, AuditEntry[]>();
    let last = 0;
    const all = reader.list(MAX_ENTRIES, (r) => readEntry(r, this.#maxProof));
    for (const entry of all) {
      const own = entries.get(entry.member);
      if (own === undefined) entries.set(entry.member, [entry]);
      else own.push(entry);
      if (entry.sequence <= last || (own?.length ?? 1) > this.#perMember) reader.fail();
      last = entry.sequence;
    }
    if (!reader.done()) return false;
    this.#byMember = entries;
    this.#next = last + 1;
    return true;
  }

  clone(): AuditTrail {
    const copy = new AuditTrail(this.#perMember, this.#maxProof);
    copy.#next = this.#next;
    for (const [member, entries] of this.#byMember) copy.#byMember.set(member, [...entries]);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.varint(this.#next).bytes(this.encode());
  }
}

function readEntry(r: ByteReader, maxProof: number): AuditEntry {
  const sequence = r.varint();
  const member = r.string(MAX_ID);
  const kind = KINDS[r.u8()];
  if (kind === undefined) r.fail();
  const detail = r.string(MAX_DETAIL);
  const [first, last, count] = [r.varint(), r.varint(), r.varint()];
  return { sequence, member, kind: kind ?? 'suspected', detail, first, last, count, proof: r.bytes(maxProof) };
}
