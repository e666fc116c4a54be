/** @file The requests and answers about a migration. */
import type { JsonObject } from '@hypersync/base';
import { type OptionRules } from '@hypersync/base/options';
import type { NodeId } from '@hypersync/interface';

/** The target of a migration. */
export interface MigrationRequest {
  readonly mechanism: string;
  /** Settings that override the current ones, or the defaults if the mechanism changes. Null restores a default. */
  readonly config?: JsonObject;
  /** Whether to accept a mechanism with a weaker guarantee. @default false */
  readonly allowWeaker?: boolean;
}

export const MIGRATION: OptionRules<MigrationRequest> = { mechanism: 'any', config: 'any', allowWeaker: 'boolean?' };

/** What a migration does, and what prevents it. */
export interface MigrationSummary extends JsonObject {
  readonly from: { readonly epoch: number; readonly mechanism: string };
  /** The next epoch. */
  readonly to: {
    readonly number: number;
    readonly mechanism: string;
    readonly config: Readonly<Record<string, string | number | boolean>>;
    readonly members: {
      readonly id: NodeId;
      readonly address: string;
      readonly weight: number;
      readonly publicKey: string;
    }[];
    readonly featureVersion?: number;
  };
  /** Why each member is not ready for the next epoch, or an empty string if it is. */
  readonly members: Readonly<Record<NodeId, string>>;
  /** The members without which the epoch ends. */
  readonly lost?: NodeId[];
  /** Whether the migration keeps every guarantee, loses some and so needs `allowWeaker`, or is impossible. */
  readonly move:
    | { readonly kind: 'direct' }
    | { readonly kind: 'consent'; readonly losses: string[] }
    | { readonly kind: 'refused'; readonly reason: string };
  /** The data on the answering node that the migration drops or changes. */
  readonly data?: { readonly kind: string; readonly count: number }[];
  /** The operations and read levels that the next mechanism lacks. */
  readonly stoppedOperations?: string[];
  /** The file on that node that holds the dropped or changed data. */
  readonly savedTo?: string;
  /** The number of members that must each receive the request. */
  readonly askers: number;
  /** Why the migration cannot start, or null if it can. */
  readonly problem: string | null;
}
