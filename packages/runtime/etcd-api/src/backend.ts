import { createHash } from 'node:crypto';
import { create, toBinary, type MessageInitShape } from '@bufbuild/protobuf';
import { codes, HyperSyncError } from '@hypersync/base';
import { executeFor, moveLeaderFor, type AuditLog, type Node, type StoreOptions } from '@hypersync/host';
import {
  FIRST_NARROWED_ID,
  narrowLeaseId,
  placeLease,
  type StoreRequest,
  type StoreResponse,
} from '@hypersync/kv-model';
import { ClusterIdentity, type Identity } from './cluster/identity.ts';
import { UNREACHED } from './convert.ts';
import { etcdError } from './errors.ts';
import { ResponseHeaderSchema } from './generated/rpc_pb.ts';
import { encodeHeaderOnly } from './put-codec.ts';

/** The fields of a response's header. */
export type Header = MessageInitShape<typeof ResponseHeaderSchema>;

/** Derives the 64-bit ID of a member or a cluster from its name. */
export const idOf = (name: string): bigint => createHash('sha256').update(name).digest().readBigUInt64BE();

/** The node behind the listener. Nothing here checks permissions. */
export class Backend {
  readonly node: Node;
  readonly #audit: AuditLog | null;
  readonly #identity: ClusterIdentity;
  readonly #memberId: bigint;
  #revision = 0;
  /** The encoded header without its revision, which is kept while the cluster ID and the term stay the same. */
  #encoded: { readonly identity: Identity; readonly fields: Uint8Array } | null = null;

  constructor(node: Node, clusterName: string, audit: AuditLog | null, termFile?: string) {
    this.node = node;
    this.#audit = audit;
    this.#identity = new ClusterIdentity(node, idOf(clusterName), termFile);
    this.#memberId = idOf(node.id);
  }

  /**
   * The revision that this node has applied, or the last one known while its store is being loaded. Under a mechanism
   * without the store, it is the revision at which the cluster left total order.
   */
  get revision(): number {
    const { node } = this;
    if (node.ended === null && node.isMember)
      this.#revision = node.store.status?.revision ?? Math.max(this.#revision, node.member.genesis.revision ?? 0);
    return this.#revision;
  }

  /** The size of the largest request. */
  get requestBytes(): number {
    return this.node.store.limits.requestBytes;
  }

  /** The options for a read that need not see the latest writes of other nodes. */
  get local(): StoreOptions {
    return this.node.descriptor.reads.includes('sequential') ? { level: 'sequential' } : {};
  }

  /** The number of the current epoch, or 0 while the node waits to join a cluster. */
  get epoch(): number {
    return this.node.isMember ? this.node.epoch.number : 0;
  }

  get term(): bigint {
    return this.#identity.current.raftTerm;
  }

  /** Why the cluster's mechanism or state machine rules out the API, or null if the API is available. */
  get unsupported(): HyperSyncError | null {
    const { node } = this;
    if (!node.isMember || node.isInOldEpoch || node.store.isAvailable) return null;
    const { guarantee, id } = node.descriptor;
    const needs =
      guarantee === 'total-order'
        ? 'the built-in store, and this cluster has its own state machine'
        : `a total order, which mechanism "${id}" does not provide. Migrate to a mechanism such as raft`;
    return new HyperSyncError(codes.unsupportedOperation, `The etcd API needs ${needs}.`);
  }

  /** Throws unless this node is a member of a cluster whose store has the revisions on which etcd's clients rely. */
  requireStore(): void {
    this.node.requireRaised();
    if (!this.node.store.isAvailable) throw this.unsupported ?? this.node.ended ?? etcdError('noLeader');
  }

  /**
   * Returns the store's ID for an etcd lease. For a lease that this node does not know, it returns an ID that no lease
   * has.
   */
  leaseOf(id: bigint): number {
    const lease = narrowLeaseId(id);
    if (lease < FIRST_NARROWED_ID) return lease || UNREACHED;
    return placeLease(id, (candidate) => this.node.store.etcdIdOfLease(candidate)) ?? UNREACHED;
  }

  /** Returns the header of a response. */
  header(revision = this.revision): Header {
    const { clusterId, raftTerm } = this.#identity.current;
    return { clusterId, memberId: this.#memberId, revision: BigInt(revision), raftTerm };
  }

  /** Returns an encoded response that has only a header. */
  headerOnly(revision: number): Uint8Array {
    const identity = this.#identity.current;
    if (this.#encoded?.identity !== identity)
      this.#encoded = {
        identity,
        fields: toBinary(ResponseHeaderSchema, create(ResponseHeaderSchema, this.header(0))),
      };
    return encodeHeaderOnly(this.#encoded.fields, revision);
  }

  async moveLeader(by: string, target: string): Promise<void> {
    await moveLeaderFor({ by, audit: this.#audit }, this.node, target);
  }

  /**
   * Carries out a request. The node gives each command a session, so a command that the node retries takes effect only
   * once.
   */
  execute<Request extends StoreRequest>(
    by: string,
    request: Request,
    options?: StoreOptions,
  ): Promise<StoreResponse<Request>> {
    this.requireStore();
    return executeFor({ by, audit: this.#audit }, this.node, request, options);
  }
}
