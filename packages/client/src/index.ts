/** @file A cluster from outside: write, read, watch, with writes that take effect once. */
import { Client, type ConnectOptions } from './client.ts';

export { Client, type ConnectOptions, type Found, type WriteOptions, type Written } from './client.ts';
export type { WatchNews } from './resumable-watch.ts';
export { HyperSyncError, isHyperSyncError } from '@hypersync/base';
export type { Place } from '@hypersync/network';
export type { Position, ReadLevel, SessionToken } from '@hypersync/interface';
export { asDecided, Value, type Writable } from './value.ts';

/** Connects at the first call; throws HS-2202 and HS-2203 for credentials that are none. */
export function connect(options: ConnectOptions): Client {
  return new Client(options);
}
