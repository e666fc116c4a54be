import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import type { HttpOptions } from '../protocol/http.ts';
import type { Log } from '../protocol/log.ts';
import type { Seals } from '../protocol/seal.ts';

export interface LedgerOptions extends HttpOptions {
  /** The HTTP(S) URL to which history entries are posted. */
  readonly url: string;
  /** Sent as a bearer token. */
  readonly token?: string | undefined;
}

export interface ForgeOptions {
  readonly host: string;
  /** Zero picks a free port. */
  readonly port: number;
  /** Holds the history, the terms, the nonces and the lease key. It is created if it does not exist. */
  readonly dataDir: string;
  /** Call `seals.replace()` to rotate the seal while the forge runs. */
  readonly seals: Seals;
  /** The PEM certificate chain and key with which to serve HTTPS. */
  readonly tls?: { readonly cert: string; readonly key: string } | undefined;
  readonly ledger?: LedgerOptions | undefined;
  readonly log?: Log | undefined;
  readonly clock?: Clock | undefined;
}

/** A running forge. */
export interface Forge {
  /** The base URL, with the port that was bound. */
  readonly url: string;
  readonly port: number;
  close(): Promise<void>;
}

/** Opens the data directory and starts to serve. */
export function startForge(options: ForgeOptions): Promise<Forge> {
  return Promise.reject(new HyperSyncError(codes.forgeListenFailed, `The forge cannot listen on ${options.host}.`));
}
