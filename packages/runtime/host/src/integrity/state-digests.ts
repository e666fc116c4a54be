import { createHash } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { LogPosition } from '@hypersync/kv-model';
import { Application, Store } from '@hypersync/state';
import { CheckpointSnapshots } from '../member/checkpoint-snapshots.ts';
import type { EpochMember } from '../member/epoch-member.ts';
import { currentMember, isStateLoaded, type IntegrityContext } from './context.ts';

/** How long a request waits for its position. It is below the timeout of calls between members. */
const WAIT_MS = 3000;

/** The SHA-256 of a state in hex, and the time for which computing it held up the node. */
export interface StateDigest {
  readonly hash: string;
  readonly costMs: number;
}

interface Request extends LogPosition {
  readonly resolve: (digest: Promise<StateDigest> | null) => void;
}

/** Computes the digest of the state at a log position, when the node is there or arrives there. */
export class StateDigests {
  readonly #context: IntegrityContext;
  readonly #waiting = new Set<Request>();
  /** How long the last digest took, in ms. */
  costMs = 0;

  constructor(context: IntegrityContext) {
    this.#context = context;
  }

  /**
   * Resolves to the digest at a position. The result is null if the node has passed the position, or does not reach it
   * in time.
   *
   * @throws HS-2020 if the node has no state to compare.
   */
  async at(position: LogPosition): Promise<StateDigest | null> {
    if (this.#member === null)
      throw new HyperSyncError(codes.nodeNotRunning, 'It is not running, or is loading its state.');
    const { promise, resolve } = Promise.withResolvers<StateDigest | null>();
    const request = { ...position, resolve };
    const timer = setTimeout(resolve, WAIT_MS, null).unref();
    this.#waiting.add(request);
    this.onEntryApplied();
    try {
      const digest = await promise;
      this.costMs = digest?.costMs ?? this.costMs;
      return digest;
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(request);
    }
  }

  onEntryApplied(): void {
    const member = this.#waiting.size === 0 ? null : this.#member;
    if (member === null) return;
    const { logIndex, isBetweenEntries } = member.state;
    const { number } = member.genesis.epoch;
    let digest: Promise<StateDigest> | undefined;
    for (const request of this.#waiting) {
      if (request.epoch > number || (request.epoch === number && request.index > logIndex)) continue;
      // The last checkpoint of an epoch changes the store without a log entry.
      const isThere = request.epoch === number && request.index === logIndex && isBetweenEntries && !member.sealed;
      request.resolve(isThere ? (digest ??= digestOf(member)) : null);
      this.#waiting.delete(request);
    }
  }

  get #member(): EpochMember | null {
    const member = currentMember(this.#context);
    const hasState = member?.kind.hasLog === true && member.state.complete;
    return hasState && member.driver.ended === null && isStateLoaded(this.#context) ? member : null;
  }
}

/**
 * Hashes the state, which it captures before the first `await`. For the built-in store, hashing the open segment is
 * enough, because that segment links to all earlier segments by hash.
 */
async function digestOf({ state, snapshots }: EpochMember): Promise<StateDigest> {
  const began = performance.now();
  const { machine } = state;
  const hash = createHash('sha256');
  if (machine instanceof Store)
    hash.update(state.encodeDedupTable()).update(machine.state.encode()).update(machine.state.keyspace.log.openSegment);
  else if (snapshots instanceof CheckpointSnapshots && machine instanceof Application) {
    hash.update(state.encodeDedupTable());
    for await (const chunk of machine.chunks()) hash.update(chunk);
  } else hash.update(state.snapshot());
  return { hash: hash.digest('hex'), costMs: performance.now() - began };
}
