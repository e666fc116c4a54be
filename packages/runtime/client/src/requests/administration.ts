/** @file The requests and answers about the cluster itself. They name only the fields that every release supports. */
import { codes, HyperSyncError, type JsonObject } from '@hypersync/base';
import type { Guarantee, NodeId } from '@hypersync/interface';

/** A node's view of itself and its cluster. */
export interface NodeStatus extends JsonObject {
  readonly node: NodeId;
  readonly epoch: number;
  readonly mechanism: { readonly id: string; readonly version: string; readonly guarantee: Guarantee };
  readonly leader: NodeId | null;
  readonly members: readonly { readonly id: NodeId; readonly weight: number }[];
  /** How many more members can fail before the quorum is lost. It is negative if the quorum is lost. */
  readonly mayStillFail: number;
  /** Why the mechanism is not running, or null if it is. */
  readonly fault: { readonly code: string; readonly message: string } | null;
}

export interface MigrationRequest {
  readonly mechanism: string;
  /** Settings of the mechanism that override the current ones, or the defaults if the mechanism changes. */
  readonly config?: JsonObject;
  /** Whether to accept a mechanism with a weaker guarantee. @default false */
  readonly allowWeaker?: boolean;
}

/**
 * Returns the body of a migration request. A node ignores unknown fields, so a misspelled one is refused here.
 * @throws HS-1007.
 */
export function migrationBody(request: MigrationRequest): JsonObject {
  const body = { ...request };
  const unknown = Object.keys(body).find((field) => !['mechanism', 'config', 'allowWeaker'].includes(field));
  // The node reports a missing mechanism, which says more.
  if (unknown === undefined || typeof body.mechanism !== 'string') return body;
  throw new HyperSyncError(codes.invalidConfiguration, `A migration request has no field ${JSON.stringify(unknown)}.`, {
    hint: 'The fields are mechanism, config and allowWeaker.',
  });
}

/** What a migration does, and what prevents it. */
export interface MigrationSummary extends JsonObject {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  readonly to: { readonly number: number; readonly mechanism: string };
  /** Whether the migration keeps every guarantee, loses some and so needs `allowWeaker`, or is impossible. */
  readonly move:
    | { readonly kind: 'direct' }
    | { readonly kind: 'consent'; readonly losses: readonly string[] }
    | { readonly kind: 'refused'; readonly reason: string };
  /** The number of members that must each receive the request. */
  readonly askers: number;
  /** Why the migration cannot start, or null if it can. */
  readonly problem: string | null;
}
