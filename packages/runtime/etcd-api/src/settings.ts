import { LIMITS } from '@hypersync/base';
import type { MemoryPlan } from '@hypersync/base/memory-plan';
import { openFileLimit } from '@hypersync/base/platform';
import { COSTS } from '@hypersync/network/server';

/** The resources of the listener, which each node sets for itself. */
export interface ListenerSettings {
  readonly connections: number;
  /** Concurrent calls on one connection. */
  readonly streams: number;
  /** One client's open calls, other than watches. */
  readonly clientRequests: number;
  /** One client's watches, and its streams that carry them. */
  readonly clientWatches: number;
  /** The interval of a watch's progress notifications. */
  readonly progressMs: number;
  /** How long a connection may be silent before it is pinged, and then before it is closed. */
  readonly keepaliveIntervalMs: number;
  readonly keepaliveTimeoutMs: number;
  /** The memory for the responses that are being prepared or sent. */
  readonly responseMemoryBytes: number;
}

/** The file descriptors that connections must leave for the store's segments, the other listeners and the logs. */
const RESERVED_FILES = 5120;
/**
 * The share of the connections' memory that the calls of one connection may take, which sets its number of streams.
 * With fewer streams, a client's watches and locks could take them all before memory refuses any, and block its other
 * calls.
 */
const STREAMS_SHARE = 0.55;

/**
 * The default ping interval, which is etcd's. It is long because a busy client cannot answer a ping, and some clients
 * never reopen a lost watch.
 */
const KEEPALIVE_INTERVAL_MS = 2 * 3_600_000;

/** Fills in the defaults, and lowers the number of connections to what the process can open. */
export function resolveSettings(
  given: Partial<ListenerSettings>,
  plan: MemoryPlan,
  openFiles = openFileLimit(),
): ListenerSettings {
  const affordable = Math.max(openFiles - RESERVED_FILES, LIMITS.connections);
  // A client waits for a free stream, whereas a call for which there is no memory is refused.
  const streams = Math.min(LIMITS.etcdClientRequests, Math.floor((STREAMS_SHARE * plan.connectionBytes) / COSTS.call));
  return {
    connections: Math.min(given.connections ?? LIMITS.etcdConnections, affordable),
    streams: given.streams ?? streams,
    clientRequests: given.clientRequests ?? LIMITS.etcdClientRequests,
    clientWatches: given.clientWatches ?? LIMITS.etcdClientWatches,
    progressMs: given.progressMs ?? 5000,
    keepaliveIntervalMs: given.keepaliveIntervalMs ?? KEEPALIVE_INTERVAL_MS,
    keepaliveTimeoutMs: given.keepaliveTimeoutMs ?? 20_000,
    responseMemoryBytes: given.responseMemoryBytes ?? plan.responseBytes,
  };
}
