import type { DurableImage, Persist, Token } from '@hypersync/interface';
import type { Scrub } from './finding.ts';

/**
 * A mechanism's storage: an ordered map from keys to bytes, changed by atomic batches. Batches become durable in the
 * order in which they were written. A crash keeps a prefix of them that includes every batch that a flush has
 * acknowledged.
 */
export interface Disk {
  /** The token (ID) of the last batch written; initially 0. */
  readonly newest: Token;
  /** The token up to which all batches are durable. */
  readonly durable: Token;
  /** The number of flushes that this disk has made durable since it was created, if it counts them. */
  readonly records?: number | undefined;
  /**
   * Buffers a batch. Data is copied before it is stored.
   *
   * @throws RangeError if tokens do not increase, which violates the mechanism interface.
   */
  write(batch: Persist): void;
  /**
   * Makes all batches up to the last one with `sync` durable together (group commit), and resolves to the tokens of
   * those with `sync`. It rejects on an I/O error. Nothing can be acknowledged after that, so the node must stop.
   */
  flush(): Promise<readonly Token[]>;
  /** Returns the durable contents, which a restart would find, with keys in UTF-16 order. */
  image(): DurableImage;
  /** Checks the disk's files, if it has any, and replaces damaged ones from memory. */
  readonly scrub?: Scrub;
  close(): Promise<void>;
}
