import type { NodeId } from '@hypersync/interface';
import { hashKey, type StateWriter, type WeightTable } from '@hypersync/consensus-kit';
import type { SignedStatement } from '@hypersync/governance';
import { offenceOf } from './evidence.ts';
import { makeCertificate, NO_HASH, voteStatement, type Certificate, type Vote, type VoteKind } from './vote.ts';

interface Cast {
  readonly hash: Uint8Array;
  readonly key: string;
  readonly signature: Uint8Array;
}

/** One member's votes at one height. Only the first of each kind counts, and a conflicting one is evidence. */
type Sheet = Partial<Record<VoteKind, Cast>>;

/** Two votes of one member that prove equivocation. */
export type Contradiction = readonly [SignedStatement, SignedStatement];

/** For each kind of vote, the kinds that can conflict with it. */
const CONTRADICTING = {
  notarize: ['notarize'],
  dummy: ['finalize'],
  finalize: ['finalize', 'dummy'],
} as const satisfies Record<VoteKind, readonly VoteKind[]>;

/** Votes are kept up to this many heights ahead. A node that is further behind catches up from certificates. */
export const VOTE_HORIZON = 64;

/** Verified votes by height and voter. At most three are stored per member and height. */
export class VoteBook {
  readonly #table: WeightTable;
  readonly #heights = new Map<number, Map<NodeId, Sheet>>();

  constructor(table: WeightTable) {
    this.#table = table;
  }

  /** Records a verified vote. If it conflicts with an earlier one, returns both. */
  add(voter: NodeId, vote: Vote, signature: Uint8Array): Contradiction | null {
    let sheets = this.#heights.get(vote.height);
    if (sheets === undefined) this.#heights.set(vote.height, (sheets = new Map()));
    let sheet = sheets.get(voter);
    if (sheet === undefined) sheets.set(voter, (sheet = {}));
    const key = hashKey(vote.hash);
    const known = sheet[vote.kind];
    if (known?.key === key) return null;
    const contradiction = contradictionIn(sheet, vote, signature);
    if (known === undefined) sheet[vote.kind] = { hash: vote.hash, key, signature };
    return contradiction;
  }

  has(voter: NodeId, vote: Vote): boolean {
    const cast = this.#heights.get(vote.height)?.get(voter)?.[vote.kind];
    return cast !== undefined && cast.key === hashKey(vote.hash);
  }

  hasNotarized(voter: NodeId, height: number): boolean {
    return this.#heights.get(height)?.get(voter)?.notarize !== undefined;
  }

  /** Returns a certificate once over 2/3 of the weight has cast this vote, otherwise null. */
  certificate(vote: Vote): Certificate | null {
    const key = hashKey(vote.hash);
    const signatures = new Map<NodeId, Uint8Array>();
    for (const [voter, sheet] of this.#heights.get(vote.height) ?? []) {
      const cast = sheet[vote.kind];
      if (cast?.key === key) signatures.set(voter, cast.signature);
    }
    return this.#table.hasByzantineQuorum(signatures.keys()) ? makeCertificate(vote, signatures) : null;
  }

  /** Returns one member's signed votes at a height. */
  votesOf(voter: NodeId, height: number): readonly { readonly vote: Vote; readonly signature: Uint8Array }[] {
    const sheet = this.#heights.get(height)?.get(voter) ?? {};
    return (['notarize', 'dummy', 'finalize'] as const).flatMap((kind) => {
      const cast = sheet[kind];
      const hash = cast?.hash ?? NO_HASH;
      return cast === undefined ? [] : [{ vote: { kind, height, hash }, signature: cast.signature }];
    });
  }

  /**
   * Returns whether any member voted for a block or the dummy block at this height, so that the iteration must be
   * completed.
   */
  isStirred(height: number): boolean {
    for (const sheet of this.#heights.get(height)?.values() ?? []) {
      if (sheet.notarize !== undefined || sheet.dummy !== undefined) return true;
    }
    return false;
  }

  /** Discards all heights up to and including `height`. */
  forgetUpTo(height: number): void {
    for (const known of this.#heights.keys()) if (known <= height) this.#heights.delete(known);
  }

  clone(): VoteBook {
    const copy = new VoteBook(this.#table);
    for (const [height, sheets] of this.#heights) {
      copy.#heights.set(height, new Map([...sheets].map(([voter, sheet]) => [voter, { ...sheet }])));
    }
    return copy;
  }

  writeTo(state: StateWriter): void {
    state.map(this.#heights, (writer, sheets) => {
      writer.map(
        sheets,
        (w, sheet) => void w.data(sheet as Record<string, { hash: Uint8Array; signature: Uint8Array }>),
      );
    });
  }
}

function contradictionIn(sheet: Sheet, vote: Vote, signature: Uint8Array): Contradiction | null {
  const second = { payload: voteStatement(vote), signature };
  for (const kind of CONTRADICTING[vote.kind]) {
    const cast = sheet[kind];
    if (cast === undefined) continue;
    const payload = voteStatement({ kind, height: vote.height, hash: cast.hash });
    if (offenceOf(payload, second.payload) !== null) return [{ payload, signature: cast.signature }, second];
  }
  return null;
}
