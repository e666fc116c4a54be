import type { ClusterRelease } from '@hypersync/base/enrollment';
import type { Member } from './protocol.ts';

/** The cluster as its members report it. */
export interface ClusterView {
  readonly epoch: number;
  readonly mechanism: string;
  readonly members: readonly Member[];
  /** The members that have answered. */
  readonly up: readonly string[];
}

/** The security settings for which each member needs a key of its own. */
export interface RequiredKeys {
  readonly auditCheckpoints: boolean;
  readonly multiSignatures: boolean;
}

/** What the issuer needs from the cluster and from its own host. `known` says where to look for the members. */
export interface ClusterAccess {
  /** @throws If no member answers. */
  view(known: readonly Member[]): Promise<ClusterView>;
  release(known: readonly Member[]): Promise<ClusterRelease>;
  /** @throws HS-2013 and others if the tier or the license does not allow a cluster of this size. */
  checkSize(known: readonly Member[], size: number): Promise<void>;
  requiredKeys(known: readonly Member[]): Promise<RequiredKeys>;
  add(view: ClusterView, member: Member, onProgress: (message: string) => void): Promise<void>;
}
