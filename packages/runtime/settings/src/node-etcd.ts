import { formatSize, parseSize } from '@hypersync/base';
import { boundedDuration } from './duration.ts';
import type { NodeSettings } from './node-settings.ts';

/** The settings under `etcd` that were given. The etcd API has the defaults. */
export interface EtcdConfiguration {
  readonly connections?: number;
  readonly streams?: number;
  readonly clientRequests?: number;
  readonly clientWatches?: number;
  readonly progressMs?: number;
  readonly keepaliveIntervalMs?: number;
  readonly keepaliveTimeoutMs?: number;
  readonly responseMemoryBytes?: number;
}

const MIN_RESPONSE_MEMORY = 16 * 2 ** 20;

/**
 * Reads `etcd`.
 * @throws HS-1007 if the memory for responses is not a size, or too small.
 */
export function etcdOf(settings: NodeSettings): EtcdConfiguration {
  const { etcd = {} } = settings.document.consensus;
  const { progress_notify_interval: progress, keepalive_interval: interval, keepalive_timeout: timeout } = etcd;
  const duration = (key: string, text: string): number =>
    boundedDuration(settings, ['etcd', key], text, { min: '1ms', max: '7d' });
  return {
    ...(etcd.max_connections !== undefined && { connections: etcd.max_connections }),
    ...(etcd.max_concurrent_streams !== undefined && { streams: etcd.max_concurrent_streams }),
    ...(etcd.max_client_requests !== undefined && { clientRequests: etcd.max_client_requests }),
    ...(etcd.max_client_watches !== undefined && { clientWatches: etcd.max_client_watches }),
    ...(progress !== undefined && { progressMs: duration('progress_notify_interval', progress) }),
    ...(interval !== undefined && { keepaliveIntervalMs: duration('keepalive_interval', interval) }),
    ...(timeout !== undefined && { keepaliveTimeoutMs: duration('keepalive_timeout', timeout) }),
    ...(etcd.response_memory !== undefined && { responseMemoryBytes: memoryIn(settings, etcd.response_memory) }),
  };
}

function memoryIn(settings: NodeSettings, size: string | number): number {
  const bytes = parseSize(String(size));
  if (bytes !== null && bytes >= MIN_RESPONSE_MEMORY) return bytes;
  throw settings.errorAt(['consensus', 'etcd', 'response_memory'], {
    message: `is not a size of at least ${formatSize(MIN_RESPONSE_MEMORY)}.`,
    fix: 'Write it like 512MiB or 1GiB.',
  });
}
