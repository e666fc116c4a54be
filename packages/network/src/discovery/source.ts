import type { NodeId } from '@hypersync/interface';

/** `id` is what the source calls it, null where it has no names; who it really is, its certificate says. */
export interface DiscoveredPeer {
  readonly id: NodeId | null;
  readonly address: string;
}

/** How a kind of source is asked. Both throw when it cannot be, and when `signal` aborts. */
export interface PeerSource {
  list(signal: AbortSignal): Promise<readonly DiscoveredPeer[]>;
  /** Resolves when it is worth looking again. */
  change(signal: AbortSignal): Promise<void>;
}
