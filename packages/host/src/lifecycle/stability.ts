import { WHOLE, type Stability } from '@hypersync/governance';
import type { PeerState } from '@hypersync/network';

/** What the network is like for a node now: how many of the others it hears, and how far away they are. */
export function stabilityOf(peers: readonly PeerState[]): Stability {
  const here = peers.filter(({ connected }) => connected);
  const ways = here.flatMap(({ roundTrip }) => (roundTrip === null ? [] : [roundTrip])).sort((a, b) => a - b);
  return {
    averageUptime: Math.floor((WHOLE * (here.length + 1)) / (peers.length + 1)),
    partitionEvents: peers.length - here.length,
    latency: ways[ways.length >> 1] ?? 0,
  };
}
