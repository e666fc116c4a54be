/** @file Reads a member's judgement of its cluster, which is the same as that of `hypersync status`. */

/** The answer to `GET /v1/cluster`. Nodes of earlier releases lack the optional fields. */
export interface ClusterAnswer {
  readonly node: string;
  readonly epoch: number;
  readonly mechanism: { readonly id: string };
  readonly leader: string | null;
  readonly migration: string;
  readonly mayStillFail: number;
  readonly status: { readonly ready: boolean } | null;
  readonly fault: { readonly code: string } | null;
  readonly members: readonly { readonly id: string; readonly peer: { readonly connected: boolean } | null }[];
  readonly health?: {
    readonly ready: boolean;
    readonly members: readonly { readonly id: string; readonly state: string }[];
  };
  readonly featureVersion?: number;
  readonly identity?: { readonly clusterId: string | null; readonly waiting: string | null };
}

export interface Judgement {
  readonly node: string;
  readonly isReady: boolean;
  /** The members that count toward the quorum. */
  readonly up: readonly string[];
  /** How many of those may fail, whichever they are. */
  readonly mayStillFail: number;
}

export function judgementOf({ node, mayStillFail, health, members, fault, status }: ClusterAnswer): Judgement {
  const up =
    health?.members.filter(({ state }) => state === 'up') ?? members.filter(({ peer }) => peer?.connected !== false);
  const isReady = health?.ready ?? (fault === null && status?.ready === true);
  return { node, isReady, mayStillFail, up: up.map(({ id }) => id) };
}
