/** @file The basic types that inputs, effects and mechanisms share. */

/**
 * A node's name: 1 to 64 characters from `a-z 0-9 . _ -`, unique in its cluster. The transport authenticates it; a name
 * inside a message is not trusted.
 */
export type NodeId = string;

/** Microseconds on this node's monotonic clock, a safe integer. */
export type Micros = number;

/** The number of an epoch, starting at 1. An epoch is a period during which a cluster runs one mechanism. */
export type Epoch = number;

/** A request ID. The driver chooses it, it is unique until the mechanism restarts, and it is resolved exactly once. */
export type Ticket = number;

/**
 * The ID of one persist or crypto effect. The mechanism chooses it, and it increases strictly until the mechanism
 * restarts.
 */
export type Token = number;

/** Describes the epoch that follows the current one. The mechanism treats `metadata` as opaque. */
export interface StopSign {
  readonly nextEpoch: Epoch;
  readonly metadata: Uint8Array;
}

/**
 * A voting member. `weight` is a positive integer, and a cluster's total stays below 2^40 so that quorum arithmetic is
 * exact.
 */
export interface Member {
  readonly id: NodeId;
  readonly weight: number;
}

/** The nodes of a cluster, sorted by ID. `voters` count toward quorums. `learners` receive the log but do not vote. */
export interface Membership {
  readonly voters: readonly Member[];
  readonly learners: readonly NodeId[];
}

export type Json = null | boolean | number | string | readonly Json[] | { readonly [key: string]: Json };
