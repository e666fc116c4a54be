import type { LeaderTerm } from '@hypersync/web/health';
import type { Event as NodeEvent } from '../../rest.ts';

/**
 * Returns the periods in which the node had a leader, oldest first. A period ends with the next leader or the epoch,
 * and is interrupted while the node has lost that leader or is unready.
 *
 * @param leader The present leader, by `viewOf`. Only its period reaches `now`, which is the time of the status.
 */
export function leaderTermsOf(events: readonly NodeEvent[], leader: string | null, now: number): LeaderTerm[] {
  const terms: LeaderTerm[] = [];
  const doubts = new Set<'lost' | 'unready'>();
  let holder: Pick<LeaderTerm, 'leader' | 'term'> | null = null;
  let open: Omit<LeaderTerm, 'to'> | null = null;
  let at = now;
  for (const event of events.filter((one) => Date.parse(one.at) <= now)) {
    const { id, facts } = event;
    at = Date.parse(event.at);
    if (id === 'leader.changed') {
      holder = { leader: String(facts['leader']), term: Number(facts['term']) };
      doubts.clear();
    } else if (id === 'epoch.ended' || id === 'node.failed') holder = null;
    else if (id === 'node.unready') doubts.add('unready');
    else if (id === 'node.recovered') doubts.delete('unready');
    else if (id === 'peer.lost' && facts['peer'] === holder?.leader) doubts.add('lost');
    else if (id === 'peer.connected' && facts['peer'] === holder?.leader) doubts.delete('lost');
    else continue;
    const led = doubts.size === 0 ? holder : null;
    if (open !== null && open.leader === led?.leader && open.term === led.term) continue;
    if (open !== null) terms.push({ ...open, to: at });
    open = led && { ...led, from: at };
  }
  // The node logs a loss only after a delay. Until then, the leader was last known at the node's latest event.
  if (open !== null) terms.push({ ...open, to: open.leader === leader ? now : at });
  return terms;
}
