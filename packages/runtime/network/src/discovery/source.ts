import type { NodeId } from '@hypersync/interface';

/**
 * A discovered address. `id` is the source's unverified name for it, or null if the source has no names. Only the
 * peer's certificate proves its identity.
 */
export interface DiscoveredPeer {
  readonly id: NodeId | null;
  readonly address: string;
}

/** A discovery backend. Both methods throw if the source is unavailable or `signal` aborts. */
export interface PeerSource {
  list(signal: AbortSignal): Promise<readonly DiscoveredPeer[]>;
  /** Resolves when the list may have changed. */
  change(signal: AbortSignal): Promise<void>;
}
