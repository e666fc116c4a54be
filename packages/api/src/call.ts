import type { Readable } from 'node:stream';
import type { Clock } from '@hypersync/base';
import type { AuditLog, Host, Metrics, Node } from '@hypersync/host';
import type { Catalog } from '@hypersync/manifest';
import type { ClientIdentity } from '@hypersync/network';
import type { Streams } from './streams.ts';

/** What answers are made from. */
export interface Surroundings {
  readonly host: Host;
  readonly catalog: Catalog;
  readonly clock: Clock;
  /** Throws HS-2311 before the node has started. */
  readonly node: () => Node;
  /** Null before the node has started. */
  readonly nodeOrNull: () => Node | null;
  /** Keeps the choice for a cluster that has not formed; null where the configuration has chosen. */
  readonly select: ((selection: Selection) => Promise<void>) | null;
  readonly audit: AuditLog | null;
  readonly metrics: Metrics;
  readonly streams: Streams;
}

/** The mechanism that a cluster is to form with. */
export interface Selection {
  readonly mechanism: string;
  /** Over the defaults of the mechanism and tier. */
  readonly config: Readonly<Record<string, string | number | boolean>>;
}

/** A request that obeys the contract, from somebody who may make it. */
export interface Call {
  readonly caller: ClientIdentity;
  /** From path and query. */
  readonly parameters: Readonly<Record<string, string | number | undefined>>;
  readonly body: unknown;
  /** Null without one. */
  readonly idempotencyKey: string | null;
  /** Of the last event that a reader has seen, before its connection broke, as that stream gave it; null for a new one. */
  readonly lastEventId: string | null;
  /** W3C Trace Context; null without one. */
  readonly traceparent: string | null;
  /** Whether the caller wants a stream where there is one. */
  readonly wantsStream: boolean;
}

/** An answer that is sent as it is. */
export class Plain {
  readonly type: string;
  readonly body: string | Buffer | Readable;

  constructor(type: string, body: Plain['body']) {
    this.type = type;
    this.body = body;
  }
}

/** Answers with what is sent as JSON, or with `Plain`; throws what becomes a problem. */
export type Handler = (call: Call, surroundings: Surroundings) => Promise<unknown>;
