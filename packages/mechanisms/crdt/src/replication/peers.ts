import { covers, equalVectors, joinVectors, meetVectors, zeroVector } from '@hypersync/consensus-kit';
import type { ByteReader, ByteWriter, StateWriter, Vector, Writers } from '@hypersync/consensus-kit';
import { readSparse, writeSparse } from '@hypersync/consensus-kit/leaderless';
import type { Micros } from '@hypersync/interface';
import type { Stability } from '../sequence/tombstone-tracker.ts';

/**
 * For each peer that a member considers absent, a vector that covers everything that the member has ever sent to the
 * peer. The member sends the peer no more deltas until it has heard from the peer and has durably removed the fence.
 */
export type Fences = ReadonlyMap<number, Vector>;

/** A member's vector and fences at one moment. */
type Report = { readonly vector: Vector; readonly fences: Fences };

export function writeFences(writer: ByteWriter, fences: Fences): void {
  writer.list([...fences], (inner, [peer, vector]) => writeSparse(inner.varint(peer), vector));
}

export function readFences(reader: ByteReader, writers: number): Fences {
  return new Map(reader.list(writers, () => [reader.varint(writers - 1), readSparse(reader, writers)] as const));
}

/** What a member has learned about its peers since it started: how far they are, and which are absent. */
export class Peers {
  /** The fences of the absent peers. The map is replaced on every change, and never modified. */
  fences: Fences = new Map();
  readonly #writers: Writers;
  readonly #absentAfter: Micros;
  /** The latest known durable vector of each peer. */
  #rows: Vector[];
  #reports = new Map<number, Report>();
  /** For each peer, the time of the oldest digest that the peer has not reacted to. */
  #probedAt = new Map<number, Micros>();

  constructor(writers: Writers, absentAfter: Micros) {
    this.#writers = writers;
    this.#absentAfter = absentAfter;
    const zero = zeroVector(writers.count);
    this.#rows = zero.map(() => zero);
  }

  get present(): readonly number[] {
    return this.#writers.peers.filter((peer) => !this.fences.has(peer));
  }

  /** Returns the matrix clock of a member with this vector. */
  matrix(own: Vector): Vector[] {
    return this.#rows.with(this.#writers.self, own);
  }

  differingFrom(own: Vector): number[] {
    return this.#writers.peers.filter((peer) => !equalVectors(this.#rows[peer]!, own));
  }

  acknowledge(peer: number, vector: Vector): void {
    if (covers(this.#rows[peer]!, vector)) return;
    this.#rows[peer] = joinVectors(this.#rows[peer]!, vector);
    // The fence stays, because after a restart even outdated information about a peer looks like progress.
    this.#probedAt.delete(peer);
  }

  noteMessage(peer: number): void {
    this.#probedAt.delete(peer);
    if (this.fences.has(peer)) this.fences = new Map([...this.fences].filter(([other]) => other !== peer));
  }

  noteProbe(now: Micros, peer: number): void {
    if (!this.#probedAt.has(peer)) this.#probedAt.set(peer, now);
  }

  noteReport(peer: number, vector: Vector, fences: Fences | undefined): void {
    if (fences === undefined) this.#reports.delete(peer);
    else this.#reports.set(peer, { vector, fences });
  }

  /** Declares the peers absent that have ignored digests for too long. */
  fenceSilent(now: Micros, own: Vector): void {
    for (const [peer, since] of this.#probedAt) {
      if (now - since < this.#absentAfter) continue;
      this.fences = new Map(this.fences).set(peer, own);
      this.#probedAt.delete(peer);
    }
  }

  /**
   * Returns how far the members have come, for garbage collection. The absent members are left out if every present
   * member has fenced them, unless all members, including the absent ones, are known to have reached `own`.
   */
  stability(own: Vector): Stability {
    const withoutAbsent = this.#stabilityOfPresent(own);
    const rows = [own, ...this.#writers.peers.map((peer) => this.#rows[peer]!)];
    const known = meetVectors(rows);
    if (withoutAbsent !== null && !covers(known, own)) return withoutAbsent;
    return { known, heard: rows.reduce(joinVectors), exposed: zeroVector(own.length) };
  }

  #stabilityOfPresent(own: Vector): Stability | null {
    if (this.fences.size === 0) return null;
    const { present, fences } = this;
    const rows: Vector[] = [];
    // The dots of absent and retired writers can spread without passing a fence.
    let exposed: Vector = own.map((_, writer) =>
      writer === this.#writers.self || present.includes(writer) ? 0 : Infinity,
    );
    for (const report of [{ vector: own, fences }, ...present.map((peer) => this.#reports.get(peer))]) {
      if (report === undefined) return null;
      rows.push(report.vector);
      for (const absent of fences.keys()) {
        const fence = report.fences.get(absent);
        if (fence === undefined) return null;
        exposed = joinVectors(exposed, fence);
      }
    }
    return { known: meetVectors(rows), heard: rows.reduce(joinVectors), exposed };
  }

  clone(): Peers {
    const copy = new Peers(this.#writers, this.#absentAfter);
    copy.fences = this.fences;
    copy.#rows = [...this.#rows];
    copy.#reports = new Map(this.#reports);
    copy.#probedAt = new Map(this.#probedAt);
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.data([[...this.fences], this.#rows, this.#reports, [...this.#probedAt]]);
  }
}
