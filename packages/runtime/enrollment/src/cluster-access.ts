import type { ClusterRelease } from '@hypersync/base/enrollment';
import type { KeyRecord } from '@hypersync/base/key-records';
import type { Credentials } from '@hypersync/network';
import type { Member } from './protocol.ts';

/** The cluster as its members report it. */
export interface ClusterView {
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly Member[];
  /** The members that have answered. The first is the best choice to coordinate a change. */
  readonly up: readonly string[];
  /** Whether a member with this view reaches a quorum. Otherwise the cluster may have changed without it. */
  readonly hasQuorum?: boolean;
  /** The cluster's key records. */
  readonly keys?: readonly KeyRecord[];
  /** Whether those records are out of room. A further valid client then displaces the one that expires first. */
  readonly isFull?: boolean;
  /** The revocations in the security settings. */
  readonly revoked?: readonly Pick<KeyRecord, 'sha256' | 'expires'>[];
}

/** A view with the defaults for an implementation that reports only the members. */
export type FullView = Required<ClusterView>;

/** The security settings for which each member needs a key of its own. */
export interface RequiredKeys {
  readonly auditCheckpoints: boolean;
  readonly multiSignatures: boolean;
}

/** What the issuer needs from the cluster and from its own host. `known` says where to look for the members. */
export interface ClusterAccess {
  /**
   * Asks the members for their view.
   * @throws If no member answers.
   */
  view(known: readonly Member[]): Promise<ClusterView>;
  release(known: readonly Member[]): Promise<ClusterRelease>;
  /** @throws HS-2013 and others if the tier or the license does not allow a cluster of this size. */
  checkSize(known: readonly Member[], size: number): Promise<void>;
  requiredKeys(known: readonly Member[]): Promise<RequiredKeys>;
  /**
   * Adds a member, which replaces any member of the same name.
   * @param keys The records that the same epoch adds.
   */
  add(
    view: ClusterView,
    member: Member,
    onProgress: (message: string) => void,
    keys?: readonly KeyRecord[],
  ): Promise<void>;
  /** Merges key records into the cluster's. */
  record?(known: readonly Member[], view: FullView, keys: readonly KeyRecord[]): Promise<void>;
  /** Whether a member's node is running but keeps refusing a connection with these credentials. */
  refuses?(member: Member, credentials: Credentials): Promise<boolean>;
}
