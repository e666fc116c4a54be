/**
 * @file The ABI between the worker and the prelude at the sandbox boundary. The two are bundled separately but ship in
 * the same runtime, so the ABI has no version. Requests and replies use the binary codec of `@hypersync/interface`
 * (`AbiWriter` and `AbiReader`).
 */
import type { MechanismInit } from '@hypersync/interface';

/**
 * The operations that the host can call. Each call passes an operation and the request's length, and returns the
 * reply's length.
 */
export const OPERATIONS = {
  /** Takes an empty request and returns the plugin's descriptor as a plain value. */
  descriptor: 1,
  validateConfig: 2,
  create: 3,
  step: 4,
  status: 5,
  fingerprint: 6,
  /** Takes a message and returns its one-line description. */
  describeMessage: 7,
  /** Imports state (`Heritage.image`): returns the disk contents with which a member starts an epoch. */
  inherit: 8,
  /** Exports state (`Heritage.entries`): takes a sealed state and returns key-value entries. */
  entries: 9,
  /**
   * Checks the plugin for an epoch, which also warms up its code (see prelude/check/scenarios.ts). Takes the same
   * request as `create` and returns an empty reply. If the image has the key `WARM_UP_ONLY`, nothing is checked.
   */
  rehearse: 10,
  /** Checks a build alone. This and the next two take a `CheckRequest` and return an empty reply. */
  checkBuild: 11,
  /** Checks a build beside the previous one. */
  checkUpgrade: 12,
  /** Checks only that a build accepts the formats and settings of the previous one. */
  checkSuccession: 13,
  /** Takes the evidence behind a conviction, and returns the signatures on which it rests. */
  readProof: 14,
} as const;

export type Operation = keyof typeof OPERATIONS;

/** The request of the operations that check a build. */
export interface CheckRequest {
  readonly config: MechanismInit['config'];
  readonly previousConfig: MechanismInit['config'];
  readonly nodes: number;
  /** Null for every format. */
  readonly format: number | null;
  /** The newest feature version of the previous build, if it declares none. */
  readonly featureVersion: number;
}

/** The newest cluster feature version. */
export const NEWEST_FEATURE_VERSION = 6;

/** See `OPERATIONS.rehearse`. It is a key of the image, which the preludes of released runtimes ignore. */
export const WARM_UP_ONLY = 'warm-up-only';

/** The name of a plugin's bundle in its package, and in stack positions. */
export const PLUGIN_FILE = 'plugin.mjs';

/**
 * The first byte of every reply. Any status but `ok` is followed by an error message of at most 500 characters, which
 * the plugin controls. The worker appends the place of an exception (see `placeOf`).
 */
export const REPLY = {
  ok: 0,
  /** The plugin threw an exception. */
  threw: 1,
  /** The plugin returned a value that the interface does not allow, or that is too large. */
  broke: 2,
  /** The plugin threw an `InvariantError`. */
  invariant: 3,
  /** The plugin failed a check. */
  failed: 4,
} as const;

/** Bytes that a plugin may allocate in ArrayBuffers during one call. A worker's `resourceLimits` do not cover them. */
export const MAX_BUFFERS_PER_CALL = 512 * 1024 * 1024;
/**
 * Additional allocation credit per request byte, because a state is copied several times in transit. Unused credit
 * carries over to later calls, because a state arrives in small chunks that one later call assembles.
 */
export const BUFFERS_PER_BYTE = 8;
/** The most allocation credit that can carry over, in bytes. */
export const MAX_SAVED_BUFFERS = 2048 * 1024 * 1024;

/**
 * Raises a limit on ArrayBuffer memory so that it covers the copies of the largest request. The host passes in the
 * whole log at a start, and a fixed limit would refuse a state that the cluster has accepted.
 */
export function limitFor(limit: number, largestRequest: number): number {
  const needed = BUFFERS_PER_BYTE * largestRequest;
  return needed > limit ? needed : limit;
}

/**
 * The prelude's exports. The host passes only numbers and the plugin's own values, and reads only numbers and the two
 * buffers.
 */
export interface PreludeExports {
  /** Grows the inbox for a request of this size. `inbox` may be a different buffer afterwards. */
  reserve(bytes: number): number;
  /**
   * Takes the module namespace of the evaluated plugin, and that of its previous build for the check of an upgrade.
   * Returns 0, or -1 if one has no usable default export.
   */
  adopt(namespace: object, previous?: object): number;
  /** Writes an error reply for a thrown value and returns its length. */
  explain(thrown: unknown): number;
  /**
   * Runs the request in `inbox`. Returns the length of the reply in `outbox`, or -1 if not even an error reply could be
   * written.
   */
  call(operation: number, length: number): number;
  /** Returns the value that caused the last error reply, and forgets it. */
  takeThrown(): unknown;
  readonly inbox: ArrayBuffer;
  readonly outbox: ArrayBuffer;
}
