import { createHash } from 'node:crypto';
import type { MessageInitShape } from '@bufbuild/protobuf';
import { codes, HyperSyncError } from '@hypersync/base';
import { executeFor, type AuditLog, type Node, type StoreOptions } from '@hypersync/host';
import type { StoreRequest, StoreResponse } from '@hypersync/network';
import type { ResponseHeaderSchema } from './generated/rpc_pb.ts';

export type Header = MessageInitShape<typeof ResponseHeaderSchema>;

/** Derives the 64-bit ID of a member or a cluster from its name. */
export const idOf = (name: string): bigint => createHash('sha256').update(name).digest().readBigUInt64BE();

/** The node behind the listener. Nothing here checks permissions. */
export class Backend {
  readonly node: Node;
  readonly #audit: AuditLog | null;
  readonly #clusterId: bigint;
  readonly #memberId: bigint;
  #revision = 0;

  constructor(node: Node, clusterName: string, audit: AuditLog | null) {
    this.node = node;
    this.#audit = audit;
    this.#clusterId = idOf(clusterName);
    this.#memberId = idOf(node.id);
  }

  /** The revision that this node has applied, or the last one known while its store is being loaded. */
  get revision(): number {
    if (this.node.ended === null) this.#revision = this.node.store.status?.revision ?? this.#revision;
    return this.#revision;
  }

  /** The options for a read that need not see the latest writes of other nodes. */
  get local(): StoreOptions {
    return this.node.descriptor.reads.includes('sequential') ? { level: 'sequential' } : {};
  }

  /** Returns the header of a response. The epoch takes the place of the Raft term. */
  header(revision = this.revision): Header {
    const raftTerm = BigInt(this.node.isMember ? this.node.epoch.number : 0);
    return { clusterId: this.#clusterId, memberId: this.#memberId, revision: BigInt(revision), raftTerm };
  }

  /** Carries out a request. The node gives each command a session, so its own retries take effect once. */
  execute<Request extends StoreRequest>(
    by: string,
    request: Request,
    options?: StoreOptions,
  ): Promise<StoreResponse<Request>> {
    // The store would otherwise answer some requests without revisions, on which etcd's clients rely.
    if (this.node.isMember && !this.node.store.isAvailable) {
      const needs = 'a total-order mechanism, the built-in store and feature version 2';
      throw new HyperSyncError(codes.unsupportedOperation, `The etcd API needs ${needs}.`);
    }
    return executeFor({ by, audit: this.#audit }, this.node, request, options);
  }
}
