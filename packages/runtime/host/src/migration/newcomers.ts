import { isHyperSyncError } from '@hypersync/base';
import { count, decode, encode, record } from '@hypersync/base/shape';
import type { NodeId } from '@hypersync/interface';
import type { ChangeNotifier } from '../primitives/notifier.ts';
import { isUnknownTopic, type PeerCalls } from '../requests/peer-calls.ts';

const TOPIC = 'ready-in-epoch';
const POLL_MS = 20;

/** The epoch in which the sender is ready; 0 if it is not ready. */
const isReply = record<{ readonly epoch: number }>({ epoch: count });

/** @internal */
export interface NewcomerDeps {
  readonly calls: Pick<PeerCalls, 'call' | 'serve'>;
  readonly notifier: ChangeNotifier;
  /** Returns the epoch in which this node is ready; 0 if it is not ready. */
  readonly readyIn: () => number;
  /** Whether a peer runs a release that ignores calls. */
  readonly ignoresCalls: (peer: NodeId) => boolean;
  /** Whether a member of an earlier release, which cannot be asked, runs the epoch with its state. */
  readonly hasStarted: (member: NodeId, epoch: number) => Promise<boolean>;
  /** Whether this node is stopped or out of its cluster. */
  readonly isOut: () => boolean;
}

/**
 * Asks new members whether they serve clients, and answers that question for this node.
 * @internal
 */
export class Newcomers {
  readonly #deps: NewcomerDeps;

  constructor(deps: NewcomerDeps) {
    this.#deps = deps;
    deps.calls.serve(TOPIC, async () => encode({ epoch: deps.readyIn() }));
  }

  /** Waits until these members are ready in an epoch or a later one. Resolves to those that are not by then. */
  async awaitReady(members: readonly NodeId[], epoch: number, timeoutMs: number): Promise<readonly NodeId[]> {
    const { notifier, isOut } = this.#deps;
    const unready = new Set(members);
    const isOver = (): boolean => unready.size === 0 || isOut();
    const until = performance.now() + timeoutMs;
    const poll = async (member: NodeId): Promise<void> => {
      while (!(await this.#isReady(member, epoch)))
        if (performance.now() >= until || (await notifier.until(isOver, POLL_MS))) return;
      unready.delete(member);
      notifier.notify();
    };
    await Promise.race([Promise.all(members.map(poll)), notifier.until(isOver, timeoutMs)]);
    return [...unready];
  }

  async #isReady(member: NodeId, epoch: number): Promise<boolean> {
    const { calls, ignoresCalls, hasStarted } = this.#deps;
    if (ignoresCalls(member)) return hasStarted(member, epoch);
    try {
      const reply = decode(await calls.call(member, TOPIC, new Uint8Array(), 'control'), isReply);
      return reply !== null && reply.epoch >= epoch;
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      return isUnknownTopic(thrown) && hasStarted(member, epoch);
    }
  }
}
