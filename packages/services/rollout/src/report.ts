/** @file Reads a member's judgement of its cluster, which is the same as that of `hypersync status`. */
import type { Cluster, ClusterHealth, Fault, Identity, Member, MemberHealth, Peer, Status } from '@hypersync/api/rest';

/** The parts of the answer to `GET /v1/cluster` that the rollout reads. */
export interface ClusterAnswer extends Pick<
  Cluster,
  'node' | 'epoch' | 'leader' | 'migration' | 'mayStillFail' | 'featureVersion'
> {
  readonly mechanism: Pick<Cluster['mechanism'], 'id'>;
  readonly status: Pick<Status, 'ready'> | null;
  readonly fault: Pick<Fault, 'code'> | null;
  readonly members: readonly (Pick<Member, 'id'> & { readonly peer: Pick<Peer, 'connected'> | null })[];
  readonly health?: Pick<ClusterHealth, 'ready'> & { readonly members: readonly Pick<MemberHealth, 'id' | 'state'>[] };
  readonly identity?: Pick<Identity, 'clusterId' | 'waiting'>;
}

/** What one member says about the health of its cluster. */
export interface Judgement {
  readonly node: string;
  readonly isReady: boolean;
  /** The members that count toward the quorum. */
  readonly up: readonly string[];
  /**
   * The remaining fault tolerance: how many of the members in `up` may fail, whichever they are. The name is that of
   * the REST API.
   */
  readonly mayStillFail: number;
}

/** Reads a member's answer. A node of an earlier release reports no `health`, so its connections count instead. */
export function judgementOf({ node, mayStillFail, health, members, fault, status }: ClusterAnswer): Judgement {
  const up =
    health?.members.filter(({ state }) => state === 'up') ?? members.filter(({ peer }) => peer?.connected !== false);
  const isReady = health?.ready ?? (fault === null && status?.ready === true);
  return { node, isReady, mayStillFail, up: up.map(({ id }) => id) };
}
