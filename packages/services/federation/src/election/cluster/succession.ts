/**
 * @file Decides which federation agent waits for the lock, and when a leader resigns. Each decision depends only on the
 * `ElectionView`.
 */
import { compareCandidates } from '../../protocol/ranking.ts';
import type { ElectionView, Registration } from './election-view.ts';

/** Why a running leader makes way, as the history names it. */
export type ResignationCause = 'switchover' | 'engine-unavailable' | 'leader-resigned';

/** Whether an agent's engine is down while another agent has one. */
export function lacksEngine(agent: Registration, { candidates }: ElectionView): boolean {
  return agent.engine === 'unavailable' && candidates.some(({ engine }) => engine === 'available');
}

/** Returns the candidates with the best first. */
export function rankCandidates(view: ElectionView): Registration[] {
  const ranked = view.candidates.toSorted((a, b) => compareCandidates(a, b, 'consensus-lease'));
  const holder = view.queue[0]?.agent;
  const needsEngine = holder !== undefined && lacksEngine(holder, view);
  const isUnfit = (agent: Registration): boolean =>
    needsEngine ? agent.engine !== 'available' : lacksEngine(agent, view);
  return ranked.sort(
    (a, b) =>
      Number(hasAccepted(b, view)) - Number(hasAccepted(a, view)) ||
      Number(isUnfit(a)) - Number(isUnfit(b)) ||
      (a.resignedTerm ?? 0) - (b.resignedTerm ?? 0),
  );
}

/**
 * Returns why the leader should make way for the agent that is next in the queue, if it should.
 * @param isChosen Whether a switchover has chosen the leader, so that rank alone does not replace it.
 */
export function causeToResign(view: ElectionView, isChosen: boolean): ResignationCause | undefined {
  const [leader, next] = view.queue.map(({ agent }) => agent);
  if (leader === undefined || next === undefined) return undefined;
  if (hasAccepted(next, view)) return 'switchover';
  if (leader.engine === 'unavailable' && next.engine === 'available') return 'engine-unavailable';
  if (isChosen || lacksEngine(next, view) || next.resignedTerm !== undefined) return undefined;
  // The node ID breaks ties between witnesses, but is no reason to interrupt a leader.
  const advantage = Number(next.preferred) - Number(leader.preferred) || next.priority - leader.priority;
  return advantage > 0 ? 'leader-resigned' : undefined;
}

function hasAccepted(agent: Registration, { switchover }: ElectionView): boolean {
  return switchover?.instanceId === agent.instanceId && switchover.id === agent.acceptedSwitchover;
}
