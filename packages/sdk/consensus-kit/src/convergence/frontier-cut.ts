import { compareBytes, type ByteReader, type ByteWriter } from '../codec.ts';
import type { StopSign } from '@hypersync/interface';
import type { Vector } from './version-vector.ts';

/** Maximum size of a stop sign's metadata in a message, in bytes. */
export const STOP_METADATA_BYTES = 65_536;

/** A stop sign, and the indexes of the permanently lost members in ascending order. */
interface Ending {
  readonly sign: StopSign;
  readonly lost: readonly number[];
}

/**
 * A member's promise that `counter` is its last event in this epoch and that it accepts no more events from the lost
 * members. `known` is the number of events that it has from each lost member.
 */
interface Freeze {
  readonly ending: Ending;
  readonly counter: number;
  readonly known: readonly number[];
}

/**
 * Determines the end of an epoch without consensus. Each member durably freezes at its own event counter and announces
 * it. Once all have frozen, every member computes the same cut, the join of all histories, and a member that has
 * computed it can treat it as final. Concurrent stop signs need no vote either: all members end with the same set of
 * freezes, and `compareEndings` picks the sign. Among freezes that name the same lost members, the smallest sign wins.
 *
 * The epoch can end without permanently lost members. Their events count if some remaining member has them. A member's
 * set of lost members only grows, and a cut requires freezes that all name the same set. Two members that do not
 * consider each other lost therefore cannot end with different cuts.
 */
export class FrontierCut {
  #freezes: readonly (Freeze | null)[];
  /** True once a member has sealed with this cut. It is then final, even if more members are declared lost. */
  #decided = false;

  constructor(members: number) {
    this.#freezes = Array.from({ length: members }, () => null);
  }

  /** True once any member has frozen. */
  get started(): boolean {
    return this.#freezes.some((freeze) => freeze !== null);
  }

  isFrozen(member: number): boolean {
    return this.#freezes[member] !== null;
  }

  /** The indexes of the members that any freeze declares lost, in ascending order. */
  get lost(): readonly number[] {
    const lost = this.#freezes.flatMap((freeze) => freeze?.ending.lost ?? []);
    return [...new Set(lost)].sort((a, b) => a - b);
  }

  /**
   * Records a member's freeze. It replaces an earlier one only if it declares more members lost. Returns true if it was
   * recorded.
   * @param has The events that the member has from each member.
   * @param more Members that it declares lost in addition to those in `lost`.
   */
  freeze(member: number, has: Vector, sign: StopSign, more: readonly number[] = []): boolean {
    const lost = [...new Set([...this.lost, ...more])].sort((a, b) => a - b);
    return this.#note(member, { ending: { sign, lost }, counter: has[member]!, known: lost.map((one) => has[one]!) });
  }

  #note(member: number, freeze: Freeze): boolean {
    const before = this.#freezes[member]!;
    const isNew = before === null || freeze.ending.lost.length > before.ending.lost.length;
    if (!isNew || this.#decided) return false;
    this.#freezes = this.#freezes.with(member, freeze);
    return true;
  }

  /** Returns how many events of member `lost` were known to `member` when it froze. */
  knownBy(member: number, lost: number): number {
    const freeze = this.#freezes[member]!;
    return freeze?.known[freeze.ending.lost.indexOf(lost)] ?? 0;
  }

  /** Marks the cut as final. A member that seals must persist this. */
  decide(): void {
    this.#decided = true;
  }

  /** The cut, or null until all remaining members have frozen with the same set of lost members. */
  get cut(): Vector | null {
    const { lost } = this;
    const present = this.#freezes.filter((_, i) => !lost.includes(i));
    // Each freeze names a subset of `lost`, so equal lengths mean equal sets.
    const agree = present.every((freeze) => freeze?.ending.lost.length === lost.length);
    if (present.length === 0 || !agree) return null;
    return this.#freezes.map((freeze, i) => {
      const place = lost.indexOf(i);
      return place < 0 ? freeze!.counter : Math.max(...present.map((other) => other!.known[place]!));
    });
  }

  /** The winning stop sign among the known freezes, or null if there are none. */
  get sign(): StopSign | null {
    let first: Ending | null = null;
    for (const freeze of this.#freezes) {
      if (freeze !== null && (first === null || compareEndings(freeze.ending, first) < 0)) first = freeze.ending;
    }
    return first?.sign ?? null;
  }

  /**
   * Encodes the cut. Each distinct ending is written once, because all members usually share one. A freeze refers to
   * its ending by a number from 1, and 0 stands for a member that has not frozen.
   */
  writeTo(writer: ByteWriter): void {
    const endings: Ending[] = [];
    const indexOf = (ending: Ending): number => endings.findIndex((other) => compareEndings(other, ending) === 0);
    for (const freeze of this.#freezes) if (freeze !== null && indexOf(freeze.ending) < 0) endings.push(freeze.ending);
    endings.sort(compareEndings);
    writer.bool(this.#decided);
    writer.list(endings, (inner, { sign, lost }) => {
      inner.varint(sign.nextEpoch).bytes(sign.metadata);
      inner.list(lost, (one, member) => one.varint(member));
    });
    for (const freeze of this.#freezes) {
      writer.varint(freeze === null ? 0 : 1 + indexOf(freeze.ending));
      if (freeze !== null) for (const counter of [freeze.counter, ...freeze.known]) writer.varint(counter);
    }
  }

  /** Decodes a cut. Invalid input fails the reader. */
  static read(reader: ByteReader, members: number): FrontierCut {
    const cut = new FrontierCut(members);
    const decided = reader.bool();
    const endings = reader.list(members, (): Ending => ({
      sign: { nextEpoch: reader.varint(), metadata: reader.bytes(STOP_METADATA_BYTES) },
      lost: reader.list(members - 1, () => reader.varint(members - 1)),
    }));
    if (endings.some(({ lost }) => lost.some((member, i) => i > 0 && member <= lost[i - 1]!))) reader.fail();
    for (let i = 0; i < members && reader.ok; i++) {
      const ending = endings[reader.varint(endings.length) - 1];
      if (ending !== undefined)
        cut.#note(i, { ending, counter: reader.varint(), known: ending.lost.map(() => reader.varint()) });
    }
    cut.#decided = decided;
    if (decided && cut.cut === null) reader.fail();
    return cut;
  }

  /**
   * Merges the freezes known to `other`. If `other` is final, its freezes replace all of these. A cut that is already
   * final does not change. Returns true if anything changed.
   */
  merge(other: FrontierCut): boolean {
    let changed = false;
    if (other.#decided && !this.#decided) {
      [this.#freezes, this.#decided] = [other.#freezes, true];
      return true;
    }
    for (const [member, freeze] of other.#freezes.entries())
      if (freeze !== null && this.#note(member, freeze)) changed = true;
    return changed;
  }

  /** Whether this cut has information that `other` lacks. */
  isAheadOf(other: FrontierCut): boolean {
    return other.clone().merge(this);
  }

  /**
   * Returns the cut without the freeze of `member`, unless it is final. Until then, a member does not accept its own
   * freeze from a peer.
   */
  without(member: number): FrontierCut {
    if (this.#decided) return this;
    const copy = new FrontierCut(this.#freezes.length);
    copy.#freezes = this.#freezes.with(member, null);
    return copy;
  }

  /** Returns a cut with only the freeze of `member`. */
  only(member: number): FrontierCut {
    const copy = new FrontierCut(this.#freezes.length);
    copy.#freezes = copy.#freezes.with(member, this.#freezes[member]!);
    return copy;
  }

  clone(): FrontierCut {
    const copy = new FrontierCut(this.#freezes.length);
    [copy.#freezes, copy.#decided] = [this.#freezes, this.#decided];
    return copy;
  }
}

/**
 * Orders endings. An ending with more lost members comes first, because its stop sign takes those losses into account.
 */
function compareEndings(a: Ending, b: Ending): number {
  if (a.lost.length !== b.lost.length) return b.lost.length - a.lost.length;
  const differing = a.lost.findIndex((member, i) => member !== b.lost[i]);
  return differing < 0 ? compareSigns(a.sign, b.sign) : a.lost[differing]! - b.lost[differing]!;
}

/** Orders stop signs by epoch, then by metadata. The order is arbitrary, but must be the same on all members. */
export function compareSigns(a: StopSign, b: StopSign): number {
  if (a.nextEpoch !== b.nextEpoch) return a.nextEpoch - b.nextEpoch;
  return compareBytes(a.metadata, b.metadata);
}
