import type { Clock } from '@hypersync/base';
import type { PersonalDataService } from '@hypersync/compliance/personal-data';
import type { AuditLog, Host, Metrics, Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import type { ClientIdentity, AccessGuard, Permission } from '@hypersync/access';
import type { ClientMemory } from '@hypersync/network/server';
import type { CallMemory } from './memory/call-memory.ts';
import type { Preconditions } from './preconditions.ts';
import type { Streams } from './streams.ts';

/** Dependencies of the route handlers. */
export interface ApiContext {
  readonly host: Host;
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** @throws HS-2311 before the node has started. */
  readonly node: () => Node;
  /** Returns null before the node has started. */
  readonly nodeOrNull: () => Node | null;
  /**
   * Stores the selection for a cluster that has not formed yet. Null if the configuration already names a mechanism.
   */
  readonly select: ((selection: Selection) => Promise<void>) | null;
  readonly audit: AuditLog | null;
  /** Returns null if personal data is not enabled. */
  readonly personalData: () => PersonalDataSource | null;
  readonly metrics: Metrics;
  /** Each returns the metrics of another service, in the Prometheus text format. */
  readonly otherMetrics: readonly (() => string)[];
  readonly streams: Streams;
  readonly memory: ClientMemory;
}

/** The part of the personal data service that a program attaches to the API. */
export type PersonalDataSource = Pick<PersonalDataService, 'data' | 'status'>;

/** The mechanism that a new cluster will start with. */
export interface Selection {
  readonly mechanism: string;
  /** Overrides for the defaults of the mechanism and tier. */
  readonly config: Readonly<Record<string, string | number | boolean>>;
}

/** A request that has been authorized and validated against the contract. */
export interface Call {
  /** The operationId. */
  readonly operation: string;
  readonly caller: ClientIdentity;
  /** The IP address of the connection. */
  readonly address: string;
  /** Checks further permissions of the caller, such as those for the keys that the request names. */
  readonly guard: AccessGuard;
  /**
   * The permissions that a streamed response depends on. It is cut off when one of them is revoked. They start as
   * those of the operation's action, and a handler adds those that it has checked itself.
   */
  readonly held: Permission[];
  readonly memory: CallMemory;
  /** Path and query parameters. */
  readonly parameters: Readonly<Record<string, string | number | boolean | undefined>>;
  readonly body: unknown;
  /** The If-Match and If-None-Match headers; null if both are absent. Only a `conditional` operation gets any. */
  readonly preconditions: Preconditions | null;
  /** The Idempotency-Key header; null if absent. */
  readonly idempotencyKey: string | null;
  /** Runs a write, unless this node has already run it with the same Idempotency-Key and it may have taken effect. */
  readonly once: <T>(write: () => Promise<T>) => Promise<T>;
  /** The Last-Event-ID header, with which a client resumes a stream; null for a new stream. */
  readonly lastEventId: string | null;
  /** The W3C Trace Context headers that the request has. */
  readonly trace: { readonly traceparent?: string; readonly tracestate?: string };
  /** Whether the caller accepts `text/event-stream`. */
  readonly wantsStream: boolean;
}

/**
 * A route handler. Returns a value to send as JSON, a `RawResponse` or a `TaggedResponse`. A thrown error becomes a
 * problem document.
 */
export type Handler = (call: Call, context: ApiContext) => Promise<unknown>;
