/** @file What the lifecycle asks of its runner. Where an effect has a result, the runner returns it as an event. */
import type { HyperSyncError } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import type { SeenStorageIds, StoredIdentity } from '../datadir/storage-ids.ts';
import type { ClusterMember, EpochEntry, Genesis } from '../epoch/epoch.ts';
import type { IdentityChange, Readmission } from '../epoch/identity.ts';
import type { PeerMessage } from '../epoch/peer-messages.ts';

/** An action that `step` asks the runner to carry out. */
export type Effect =
  | { readonly kind: 'send'; readonly to: NodeId; readonly message: PeerMessage }
  /** Send this handshake before all later messages, on every connection. */
  | { readonly kind: 'greet'; readonly message: PeerMessage }
  /** Update the connections, because the list of peers or the content of the node's calls has changed. */
  | { readonly kind: 'connect' }
  /** Store the data directory's identity. The log acknowledges no further write until this change is durable. */
  | { readonly kind: 'set-identity'; readonly identity: StoredIdentity }
  | { readonly kind: 'set-seen'; readonly seen: SeenStorageIds }
  /** Make the latest `memory` durable. The result is `saved`. */
  | { readonly kind: 'save' }
  /** Sign `rejoinStatement` for this node. The result is `signed`. */
  | { readonly kind: 'sign'; readonly storageId: string }
  /** Verify a member's signature of `rejoinStatement`. The result is `verified`. */
  | {
      readonly kind: 'verify';
      readonly member: ClusterMember;
      readonly storageId: string;
      readonly signature: string;
    }
  /**
   * Look for writes that only this node has. If there are none, move the log's files aside. The result is `inspected`.
   */
  | { readonly kind: 'inspect-log' }
  /** Download this genesis, and cancel any other download. The result is `downloaded` or `genesis-unusable`. */
  | { readonly kind: 'download'; readonly digest: string; readonly isCorrection: boolean }
  | { readonly kind: 'cancel-download' }
  /**
   * Store and load an epoch. The results are `stored`, `loaded` and `entered`, or `switch-failed`. With `keepsFiles`,
   * the earlier epochs are moved aside instead of being deleted.
   */
  | { readonly kind: 'enter'; readonly entry: EpochEntry; readonly keepsFiles: boolean }
  /** Start the present epoch again from the peers' genesis. The result is `corrected` or `genesis-unusable`. */
  | { readonly kind: 'correct'; readonly genesis: Genesis }
  /** Deliver the mechanism messages that arrived before the node voted. */
  | { readonly kind: 'deliver-early' }
  /** Stop the mechanism for the rest of its epoch. */
  | { readonly kind: 'retire'; readonly reason: HyperSyncError }
  /** Ask the members for an epoch with these storage IDs. The effect recurs until the present epoch has ended. */
  | { readonly kind: 'readmit'; readonly readmission: Readmission }
  | { readonly kind: 'report'; readonly error: HyperSyncError }
  | { readonly kind: 'log'; readonly change: IdentityChange };
