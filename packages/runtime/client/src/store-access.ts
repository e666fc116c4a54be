import type { ReadLevel } from '@hypersync/interface';
import type { KeyWatchBatch, KeyWatchRequest, StoreRequest, StoreResponse } from '@hypersync/kv-model';

export interface RequestOptions {
  /** Timeout for each request, including retries, in ms. The default is that of the client. */
  readonly timeoutMs?: number | undefined;
  /** The consistency level of a query. The default is the mechanism's strongest. */
  readonly level?: ReadLevel | undefined;
}

/** The two methods of a client on which the rest of the data model is built. */
export interface StoreAccess {
  execute<Request extends StoreRequest>(request: Request, options?: RequestOptions): Promise<StoreResponse<Request>>;
  watchKeys(request: KeyWatchRequest): AsyncIterableIterator<KeyWatchBatch>;
}

/** Options of a command. */
export type CommandOptions = Pick<RequestOptions, 'timeoutMs'>;
