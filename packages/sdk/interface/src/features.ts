/** The cluster feature version from which a mechanism may use each feature. See `MechanismInit.featureVersion`. */
export const MECHANISM_FEATURES = {
  /** The host passes the feature version to the mechanism. */
  featureVersionInInit: 3,
  /** The members exchange messages that confirm a read without a log entry. */
  quorumReads: 3,
  /** Mechanisms that hold their own state replicate deletes, imports and their own operations. */
  stateRequests: 4,
  /** A majority can continue an epoch, and state transfer replaces the backlog for an absent member. */
  absentMembers: 4,
  /** The members of an approximate agreement accept a rotation at any distance from the identity. */
  anyRotation: 4,
  /** At the end of an epoch, replicas of registers exchange only those that differ. */
  rangeDigests: 4,
  /** Capped stakes also count for ending an epoch, for snapshots, for the expiry of leases and for certificates. */
  cappedVotes: 5,
  /** The slots of a chain end with their blocks, instead of by the wall clock. */
  slotsFollowMessages: 5,
  /** The host passes the mechanism's own format. */
  ownFormats: 5,
  /** While a chain's voting weights change, a quorum must hold under both the old and the new weights. */
  dynasties: 6,
  /** A view change or a catch-up relies on signed votes, and not on the word of a third of the weight. */
  provenClaims: 6,
  /** Snapshots and the sealed state hold the evidence behind each conviction, which the host then keeps. */
  keptProofs: 6,
  /** The readings of an approximate agreement expire, and the members tell each other when. */
  expiringReadings: 6,
} as const;
