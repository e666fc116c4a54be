import type { ReadLevel } from '@hypersync/interface';

export interface RequestOptions {
  /** Timeout for each request, including retries, in ms. The default is that of the client. */
  readonly timeoutMs?: number | undefined;
  /** The consistency level of a query. The default is the mechanism's strongest. */
  readonly level?: ReadLevel | undefined;
}
