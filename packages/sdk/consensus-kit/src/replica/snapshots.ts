import type { NodeId } from '@hypersync/interface';
import type { Signed } from '../authenticator.ts';
import type { CompactionMessage } from '../operations/compaction-messages.ts';
import type { Ledger } from '../operations/ledger.ts';
import type { Savepoints } from '../operations/savepoints.ts';
import { decodeStable, encodeStable, type Snapshot } from '../operations/snapshot.ts';
import type { ReplicaState } from './replica-state.ts';

type Claim = Extract<CompactionMessage, { t: 'claim' }>;

/** Where a snapshot that replaces a replica's log comes from. */
export type SnapshotSource = 'disk' | 'peer';

/** A replica's state at a block boundary. A protocol adds the state of its chain. */
interface Savepoint {
  readonly ledger: Ledger;
  /** The committed accusations, from `ByzantineGuard.encodeDecided`. Absent if the chain's own state holds them. */
  readonly decided?: Uint8Array;
}

/**
 * Connects a replica to its `Compaction`: takes, signs, sends, installs and restores snapshots. A protocol's subclass
 * says what its chain looks like in a snapshot. The class has no state, so one instance serves all replicas.
 */
export abstract class Snapshots<
  State extends ReplicaState & { savepoints: Savepoints<Point> },
  Point extends Savepoint,
> {
  /** The mechanism's ID, for error messages. */
  protected abstract readonly mechanism: string;

  /** Wraps a compaction message in the protocol's own format. */
  protected abstract encodeMessage(s: State, message: CompactionMessage): Uint8Array;

  /** Replays the blocks after `start` that a snapshot at decision `index` covers. `start` must not be modified. */
  protected abstract replay(s: State, start: Point, index: number): Pick<Snapshot, 'place' | 'chain' | 'ledger'>;

  /** Returns the savepoint at the end of a snapshot, or null if the state of its chain is malformed. */
  protected abstract decode(s: State, snapshot: Snapshot): Point | null;

  /** Whether a downloaded snapshot may replace the replica's chain. It must at least be ahead of that chain. */
  protected abstract mayInstall(s: State, point: Point): boolean;

  /** Restarts the replica's chain at a snapshot. The operation log has already been replaced. */
  protected abstract restartAt(s: State, point: Point, source: SnapshotSource): void;

  /** Stores the encoded stable snapshot, and discards the log that it covers in memory and on disk. */
  protected abstract truncate(s: State, point: Point, encoded: Uint8Array): void;

  /** Discards what an installed snapshot has made obsolete, and continues with the blocks above the snapshot. */
  protected abstract onInstalled(s: State, point: Point): void;

  /**
   * Takes a snapshot with `state`, the application's state at decision `index`, and asks for its signature. The log is
   * truncated once a quorum has signed the same snapshot.
   * @returns The snapshot, or null if it is out of date, ahead of the log or too large.
   */
  compact(s: State, index: number, state: Uint8Array): Snapshot | null {
    if (index <= s.compaction.stableIndex || index > s.ledger.index) return null;
    const snapshot = { ...this.replay(s, s.savepoints.before(index), index), index, state };
    const statement = s.compaction.propose(snapshot);
    if (statement === null) return null;
    s.authenticator.sign(s.fx, statement);
    return snapshot;
  }

  /** Handles the host's signature for one of our snapshots. Returns false if the statement is of another kind. */
  signed(s: State, statement: Signed): boolean {
    const claim = s.compaction.signed(statement);
    if (claim === null) return false;
    this.sendClaim(s, claim);
    this.countClaim(s, s.setup.self, claim);
    return true;
  }

  /** Sends our signature for a snapshot to the members that count such signatures. */
  protected sendClaim(s: State, claim: Claim): void {
    s.fx.send('all', this.encodeMessage(s, claim));
  }

  /** Counts a member's signature for a snapshot. Returns true if it made one of our snapshots stable. */
  protected countClaim(s: State, signer: NodeId, claim: Claim): boolean {
    const snapshot = s.compaction.claim(signer, claim);
    if (snapshot === null) return false;
    const point = this.decode(s, snapshot);
    if (point !== null) this.#rebase(s, point);
    return true;
  }

  /** Handles a compaction message whose signatures are verified. */
  receive(s: State, from: NodeId, message: CompactionMessage): void {
    if (message.t === 'claim') return void this.countClaim(s, from, message);
    if (message.t === 'fetch') return this.#send(s, from, s.compaction.answer(message));
    const request = s.compaction.chunk(from, message, s.now);
    if (request !== null) s.fx.send(from, this.encodeMessage(s, request));
    this.installDownload(s);
  }

  /** Starts sending the stable snapshot to a peer whose chain ends at `place`. Returns false if it is not behind. */
  serve(s: State, peer: NodeId, place: number): boolean {
    const chunk = s.compaction.serve(place);
    this.#send(s, peer, chunk);
    return chunk !== null;
  }

  /** Like `serve`, but only announces the snapshot. */
  offer(s: State, peer: NodeId, place: number): void {
    this.#send(s, peer, s.compaction.offer(place));
  }

  #send(s: State, peer: NodeId, message: CompactionMessage | null): void {
    if (message !== null) s.served.answer(s.fx, peer, s.now, () => this.encodeMessage(s, message));
  }

  /**
   * Installs a fully downloaded snapshot. The host applies a step's snapshot before its decisions, so the installation
   * waits for the next step if this step has already delivered a decision.
   */
  installDownload(s: State): void {
    const download = s.delivered ? null : s.compaction.takeDownload();
    if (download === null) return;
    const { snapshot, stable } = download;
    const point = this.decode(s, snapshot);
    if (point === null || snapshot.index <= s.ledger.index) return;
    if (!this.mayInstall(s, point) || !restoreAccusations(s, point)) return;
    s.compaction.settle(stable);
    adopt(s, snapshot);
    this.restartAt(s, point, 'peer');
    this.#rebase(s, point);
    s.pool.prune(s.ledger);
    s.requestTracker.installed(s.fx, s.ledger);
    this.onInstalled(s, point);
  }

  /**
   * Restores the snapshot from local storage, without verifying its signatures.
   * @throws RangeError if it is corrupt.
   */
  restore(s: State, encoded: Uint8Array): void {
    const restored = decodeStable(encoded, s.setup.ledger);
    const point = restored === null ? null : this.decode(s, restored.snapshot);
    if (restored === null || point === null || !restoreAccusations(s, point))
      throw new RangeError(`${this.mechanism}: the stored snapshot is damaged`);
    s.compaction.settle(restored.stable);
    s.savepoints.rebase(point);
    adopt(s, restored.snapshot);
    this.restartAt(s, point, 'disk');
  }

  /** Moves the start of the log to the snapshot that has just become stable. */
  #rebase(s: State, point: Point): void {
    s.savepoints.rebase(point);
    const { stable } = s.compaction;
    if (stable !== null) this.truncate(s, point, encodeStable(stable));
  }
}

/** Passes a snapshot's committed accusations to the guard. Returns false if they are malformed. */
function restoreAccusations(s: ReplicaState, { decided }: Savepoint): boolean {
  return decided === undefined || s.guard.restoreDecided(decided);
}

/** Replaces the operation log with the snapshot's, and passes the snapshot to the application if that is behind. */
function adopt(s: ReplicaState, { index, ledger, state }: Snapshot): void {
  s.ledger = ledger.clone();
  if (index <= s.floor) return;
  s.floor = index;
  s.fx.install({ index, state });
}
