import type { Micros, NodeId } from '@hypersync/interface';
import type { Settings } from './config.ts';
import type { Progress } from './progress.ts';

/** What each follower adds to the interval between two releases, because the cost of a release grows with them. */
const INTERVAL_PER_FOLLOWER: Micros = 5_000;

/**
 * Decides which followers get a log entry or a read round at once. A commit needs only a quorum, so the leader sends at
 * once only to the followers that completed the last quorum. The other followers get the same entries in a *release*,
 * at most once per interval.
 *
 * A release is also a race between all followers, which replaces a follower that has failed or become slow. Such a
 * follower therefore delays a request by one interval at most. After a pause in the load, the first request goes to all
 * followers.
 */
export interface Fanout {
  readonly fastest: readonly NodeId[];
  /** The log index or round up to which every follower is served. */
  readonly released: number;
  /** The earliest time of the next release. */
  readonly releaseAt: Micros;
}

interface Leader {
  readonly now: Micros;
  readonly settings: Settings;
  readonly progress: ReadonlyMap<NodeId, Progress>;
}

export const NEW_FANOUT: Fanout = { fastest: [], released: 0, releaseAt: 0 };

/** Releases everything up to `newest` to all followers. */
export function release({ now, settings, progress }: Leader, fanout: Fanout, newest: number): Fanout {
  const interval = Math.min(INTERVAL_PER_FOLLOWER * progress.size, Math.ceil(settings.heartbeatInterval / 2));
  return { fastest: fanout.fastest, released: newest, releaseAt: now + interval };
}

/** Returns when the next release is due; infinite if everything up to `newest` has been released. */
export function releaseDeadline(fanout: Fanout, newest: number): Micros {
  return newest > fanout.released ? fanout.releaseAt : Number.POSITIVE_INFINITY;
}

/** Records the followers that have just completed a quorum. */
export function withFastest(node: Leader, fanout: Fanout, hasAnswered: (p: Progress) => boolean): Fanout {
  const fastest: NodeId[] = [];
  for (const p of node.progress.values()) if (hasAnswered(p)) fastest.push(p.peer);
  return { fastest, released: fanout.released, releaseAt: fanout.releaseAt };
}
