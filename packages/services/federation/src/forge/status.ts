/** @file Describes environments and their nodes in the forge's answers. */
import type { EnvironmentStatus, HeartbeatAnswer, NodeStatus, Peer } from '../protocol/messages.ts';
import type { ByteBudget } from './byte-budget.ts';
import type { Environment, EnvironmentDeps } from './environment.ts';
import { isResponsive, type Member } from './roster.ts';

type Summary = Pick<EnvironmentStatus, 'environment' | 'method' | 'leader' | 'address' | 'term' | 'since'>;
type Containers = Pick<NodeStatus, 'containers' | 'omittedContainers'>;

/** Returns an environment's method and leader. */
export function summarize({ name, method, leadership }: Environment): Summary {
  const { leader, term, since } = leadership;
  const { nodeId = null, address = null } = leader?.heartbeat ?? {};
  return { environment: name, method, leader: nodeId, address, term, since };
}

export function countPeers({ roster }: Environment): Pick<HeartbeatAnswer, 'activePeers' | 'stalePeers'> {
  return { activePeers: roster.counts.active, stalePeers: roster.counts.stale };
}

/** Describes a node to other agents. `now` is a monotonic time. */
export function describePeer({ heartbeat, heartbeatAt }: Member, now: number): Peer {
  const { nodeId, epoch, priority, preferred, address } = heartbeat;
  return { nodeId, epoch, priority, preferred, address, silentMs: Math.floor(now - heartbeatAt) };
}

/** Describes all nodes, best first. The leader's containers are the first to be charged to the budget. */
export function describeNodes(
  { roster, leadership: { leader, claimants } }: Environment,
  budget: ByteBudget,
  { clock, monotonic }: EnvironmentDeps,
): NodeStatus[] {
  const now = monotonic.now();
  const leaderContainers = leader && takeContainers(leader, budget);
  return roster.all(now).map((member) => {
    const peer = describePeer(member, now);
    const { engine } = member.heartbeat;
    return {
      ...peer,
      health: member.health,
      isResponsive: member.health === 'active' && isResponsive(member, now),
      role: member === leader ? 'leader' : 'witness',
      claimsLeadership: member.health === 'active' && claimants.has(member),
      lastSeen: new Date(clock.now() - peer.silentMs).toISOString(),
      ...(engine && { engine }),
      ...(member === leader ? leaderContainers : takeContainers(member, budget)),
    };
  });
}

function takeContainers({ containers: reported }: Member, budget: ByteBudget): Containers {
  if (reported === undefined) return {};
  const containers = budget.take(reported.kept);
  const omittedContainers = reported.total - containers.length;
  return omittedContainers === 0 ? { containers } : { containers, omittedContainers };
}
