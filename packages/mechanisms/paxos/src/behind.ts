import { compareBallots } from './ballot.ts';
import type { PromiseMessage } from './messages.ts';
import type { LeaderState, Pull } from './node-types.ts';
import { send, type PaxosNode } from './node.ts';

type LogSummary = Pick<PromiseMessage, 'accepted' | 'length'>;

/**
 * Lets a leader that is still fetching the log ask a peer with a more recent log to take over, because nothing is
 * decided during the fetch. The leader goes on fetching, in case no peer can take over. Each successor has a more
 * recent log than its predecessor, so the chain of takeovers ends.
 */
export function yieldIfBehind(node: PaxosNode): void {
  const { leading, election, pull } = node;
  if (leading === null || pull === null || !isFarBehind(node, leading, pull)) return;
  const own = { accepted: node.accepted, length: node.log.length };
  const ahead = [...leading.promises].filter(([, promise]) => compareLogs(promise, own) > 0);
  election.ahead = ahead.sort(([, a], [, b]) => compareLogs(b, a)).map(([peer]) => peer);
  const successor = election.ahead.find((peer) => election.candidates.includes(peer));
  if (successor !== undefined) send(node, successor, { type: 'take-over', ballot: leading.ballot }, 'none');
}

/**
 * Whether the fetch is worth a takeover. A few entries that were in flight arrive sooner than a new ballot can begin.
 */
function isFarBehind({ now, settings }: PaxosNode, { isSuccessor, promises }: LeaderState, pull: Pull): boolean {
  // The previous leader, which asked this node to take over, is always ahead but may be about to stop.
  if (isSuccessor) return now - pull.startedAt >= settings.electionTimeout;
  const lacksDecided = promises.values().some(({ decided }) => decided > pull.from);
  return lacksDecided || now - pull.startedAt >= settings.heartbeatInterval;
}

function compareLogs(a: LogSummary, b: LogSummary): number {
  return compareBallots(a.accepted, b.accepted) || a.length - b.length;
}
