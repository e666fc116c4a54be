import type { Writers } from '@hypersync/consensus-kit';
import { NO_SESSION_ID, type Decision, type Position, type Ticket } from '@hypersync/interface';
import { certificateOf } from './verification/proof.ts';
import type { Reply } from './requests/outcomes.ts';
import type { Row } from './row.ts';
import type { Tree } from './search-tree.ts';

/** The client session and sequence number of an operation. Session 0 means none. */
export interface Origin {
  readonly session: number;
  readonly sequence: number;
}

interface RowChange {
  readonly row: Row;
  readonly origin: Origin;
}

/** A step with more changes than this attaches no inclusion proofs, because they would outweigh the changes. */
const MAX_PROOFS = 64;
const NOTHING = new Uint8Array(0);

/** Builds the decisions of one step, all with the step's final position. */
export function decisionsOf(
  changes: readonly RowChange[],
  tree: Tree,
  position: Position<'convergent'>,
  { ids, nodes, self }: Writers,
): readonly Decision<'convergent'>[] {
  return changes.map(({ row, origin }) => {
    const { key, value } = row;
    const { session, sequence } = origin;
    const proposer = nodes[ids.indexOf(row.author)] ?? nodes[self]!;
    const certificate = changes.length <= MAX_PROOFS ? certificateOf(tree, row) : NOTHING;
    const decision = { position, proposer, session, sequence, key, value, certificate };
    return row.kind === 'tombstone' ? { ...decision, change: 'delete' } : decision;
  });
}

/** A client's write in this step, which is answered when the step's root is known. */
export interface OwnWrite extends Origin {
  readonly ticket: Ticket;
  readonly reply: Reply;
  /** Whether it is a delete request that found no value. */
  readonly wasAbsent: boolean;
}

/**
 * Collects the changes of one step, so that they are emitted together with one position. Computing the root is the main
 * cost of a write, and a batch pays it once. Empty between steps.
 */
export class StepBatch {
  #changes: RowChange[] = [];
  #writes: OwnWrite[] = [];
  #rows: Row[] = [];
  /** The highest sequence number of each session in `#writes`. It saves most searches. */
  readonly #highest = new Map<number, number>();

  get isEmpty(): boolean {
    return this.#changes.length + this.#writes.length + this.#rows.length === 0;
  }

  get changes(): readonly RowChange[] {
    return this.#changes;
  }

  changed(row: Row, origin: Origin): void {
    if (row.kind === 'value' || row.kind === 'tombstone') this.#changes.push({ row, origin });
  }

  /** Records a client write that needs a reply. */
  wrote(write: OwnWrite): void {
    this.#writes.push(write);
    this.#highest.set(write.session, Math.max(write.sequence, this.#highest.get(write.session) ?? 0));
  }

  /** Records a local row to broadcast. */
  spread(row: Row): void {
    this.#rows.push(row);
  }

  /** Returns the operation if this step has already applied it. */
  findWrite({ session, sequence }: Origin): OwnWrite | undefined {
    if (session === NO_SESSION_ID || sequence > (this.#highest.get(session) ?? -1)) return undefined;
    return this.#writes.find((write) => write.session === session && write.sequence === sequence);
  }

  take(): { changes: readonly RowChange[]; writes: readonly OwnWrite[]; rows: readonly Row[] } {
    const taken = { changes: this.#changes, writes: this.#writes, rows: this.#rows };
    this.#changes = [];
    this.#writes = [];
    this.#rows = [];
    this.#highest.clear();
    return taken;
  }
}
