import { codes, HyperSyncError } from '@hypersync/base';
import { displayUrl } from './failures.ts';

/** The idle timeout and minimum rate of a transfer. */
export interface TransferTimeouts {
  readonly idleMs: number;
  readonly minBytesPerSecond: number;
  /** How far a body may fall behind the minimum rate. Scanning gateways send a trickle until they have a verdict. */
  readonly graceMs: number;
}

/** Tracks the progress of one transfer. The timeouts apply between `start` and `stop`. */
export interface TransferWatch {
  start(): void;
  /** Records progress other than body data, such as an uploaded chunk or the response headers. */
  active(): void;
  received(bytes: number): void;
  stop(): void;
}

/** A monotonic clock. It avoids the global `performance`, which would load another Node.js module at startup. */
export const milliseconds = (): number => process.uptime() * 1000;

/** Calls `expired` if a transfer is idle for too long or is slower than the minimum rate (attack T25). */
export function watchTransfer(
  { idleMs, minBytesPerSecond, graceMs }: TransferTimeouts,
  url: URL,
  expired: (error: HyperSyncError) => void,
): TransferWatch {
  let firstByte: number | null = null;
  let last = 0;
  let total = 0;
  let timer: NodeJS.Timeout | undefined;
  let stopped = false;
  const expire = (what: string): void => {
    const details = { url: displayUrl(url), received: total };
    expired(new HyperSyncError(codes.registryTimeout, `${displayUrl(url)}: ${what}.`, { details }));
  };
  const check = (): void => {
    const now = milliseconds();
    if (now - last > idleMs) expire(`no data arrived for ${idleMs} ms`);
    else if (firstByte !== null && now - firstByte > graceMs + (total * 1000) / minBytesPerSecond)
      expire(`the transfer is slower than ${minBytesPerSecond} bytes per second`);
  };
  return {
    start() {
      last = milliseconds();
      if (!stopped) timer = setInterval(check, Math.max(10, Math.min(1000, idleMs / 4, graceMs / 2)));
    },
    active: () => void (last = milliseconds()),
    received(bytes) {
      last = milliseconds();
      firstByte ??= last;
      total += bytes;
    },
    stop() {
      stopped = true;
      clearInterval(timer);
    },
  };
}
