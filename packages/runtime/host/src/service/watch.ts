import { codes } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { ResumePosition } from '@hypersync/network';
import type { Node } from '../node/node.ts';
import { isBefore, type WatchItem, type WatchReader } from '../telemetry/watch-buffer.ts';

const onCatchUpFailed = bestEffortErrorHandler('Catching up for a watch');

/** The iterator of one watch. It ends when the node stops or `return` is called, even during a pending `next`. */
export type NodeWatch = AsyncIterableIterator<WatchItem> & Pick<WatchReader, 'return'>;

/** How long to wait before asking the cluster for its position again, in ms. */
const RETRY_MS = 500;

/**
 * Watches a node's decisions and events until it stops. Under total order, decisions start at `from` if the node still
 * buffers them. Otherwise, and for other events, the watch starts now. The first item is a watch cursor, whose released
 * type name is `bearing`. A further cursor marks each gap in the decisions. A position that is not part of this
 * cluster's history gives a gap.
 *
 * @throws HS-2020 if the node is not a member yet.
 */
export function watchNode(node: Node, from: ResumePosition | null): NodeWatch {
  if (node.ended !== null && node.ended.code !== codes.clusterStopped) throw node.ended;
  return from !== null && isAhead(node, from) ? new DeferredWatch(node, from) : openReader(node, from);
}

function openReader(node: Node, from: ResumePosition | null): WatchReader {
  return node.record.journal.read(from, presentOf(node), isOrdered(node));
}

function isOrdered({ member }: Node): boolean {
  return member.kind.hasLog;
}

/** Returns the position of the node's next decision. */
function presentOf(node: Node): ResumePosition {
  return { epoch: node.epoch.number, index: isOrdered(node) ? node.member.state.applied + 1 : 1 };
}

function isAhead(node: Node, from: ResumePosition): boolean {
  return isOrdered(node) && isBefore(presentOf(node), from);
}

/**
 * A watch from a position that the node has not reached. Either the node lags behind the one that the client watched
 * before, or the position is from another cluster. A linearizable read tells which: once it returns, the node has every
 * decision that a client of this cluster can have seen.
 */
class DeferredWatch implements NodeWatch {
  readonly #cancelled = Promise.withResolvers<null>();
  /** Resolves to null if the watch is cancelled or the node stops first. */
  readonly #reader: Promise<WatchReader | null>;
  #isCancelled = false;

  constructor(node: Node, from: ResumePosition) {
    this.#reader = Promise.race([this.#open(node, from), this.#cancelled.promise]);
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<WatchItem>> {
    return (await this.#reader)?.next() ?? { done: true, value: undefined };
  }

  async return(): Promise<IteratorResult<WatchItem>> {
    this.#isCancelled = true;
    this.#cancelled.resolve(null);
    return (await this.#reader)?.return() ?? { done: true, value: undefined };
  }

  /**
   * Opens the reader once the node has reached `from`, or has caught up with the cluster without reaching it. Returns
   * null if the watch or the node ends first.
   */
  async #open(node: Node, from: ResumePosition): Promise<WatchReader | null> {
    while (!this.#isCancelled && node.ended === null) {
      if (!isAhead(node, from) || (await catchUp(node))) return openReader(node, from);
      await node.until(() => node.ended !== null, RETRY_MS);
    }
    return null;
  }
}

/** Waits until the node has applied everything that was decided before. Returns false if it cannot, for now. */
async function catchUp(node: Node): Promise<boolean> {
  try {
    await node.readBarrier();
    return true;
  } catch (thrown) {
    onCatchUpFailed(thrown);
    return false;
  }
}
