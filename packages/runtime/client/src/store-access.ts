import type { HyperSyncError } from '@hypersync/base';
import type { ReadLevel } from '@hypersync/interface';
import type { KeyWatchBatch, KeyWatchRequest, ReceiptKind, StoreRequest, StoreResponse } from '@hypersync/kv-model';

/** The options that every call takes. */
export interface CommandOptions {
  /**
   * Timeout for each request, including retries, in ms. For a watch, it is how long no node may accept the watch.
   * `Infinity` outlasts any outage. The default is that of the client.
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Ends the call, which throws the signal's reason. A write that is already on its way throws HS-2058 instead, with
   * the reason as its `cause`, because it may still take effect. A watch ends without an error.
   */
  readonly signal?: AbortSignal | undefined;
  /** Called once when the call has begun to wait for the cluster, because it has failed and so has its retry. */
  readonly onOutage?: ((error: HyperSyncError) => void) | undefined;
  /** Called when the cluster answers again after `onOutage`. */
  readonly onRecovery?: (() => void) | undefined;
}

/** The options of a call that may read. */
export interface RequestOptions extends CommandOptions {
  /** The consistency level of a query. The default is the mechanism's strongest. */
  readonly level?: ReadLevel | undefined;
}

/** The options of a write that can return a receipt. */
export interface ReceiptOptions extends CommandOptions {
  /**
   * Demands a receipt that contains the request, for `verifyReceipt`. `multi-signed` adds ML-DSA signatures. Unless the
   * cluster can issue it, the call fails with HS-2019 and writes nothing.
   */
  readonly receipt?: ReceiptKind | false | undefined;
}

/** The two methods of a client on which the rest of the data model is built. */
export interface StoreAccess {
  execute<Request extends StoreRequest>(
    request: Request,
    options?: RequestOptions & ReceiptOptions,
  ): Promise<StoreResponse<Request>>;
  watchKeys(request: KeyWatchRequest, options?: CommandOptions): AsyncIterableIterator<KeyWatchBatch>;
}
