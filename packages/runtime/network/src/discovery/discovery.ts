import { promises as dns } from 'node:dns';
import { codes, errorFrom, HyperSyncError, systemRandom, type Random } from '@hypersync/base';
import { retryDelay } from '../primitives/backoff.ts';
import { dnsSource, type Resolver } from './dns.ts';
import { kubernetesSource, type KubernetesApi } from './kubernetes.ts';
import { systemTime, type TransportTime } from '../primitives/time.ts';
import type { DiscoveredPeer, PeerSource } from './source.ts';

/** Where to look up the addresses of members. */
export type DiscoverySource =
  /** All A and AAAA records of a name, each with this port. They carry no node IDs. */
  | { readonly kind: 'dns'; readonly name: string; readonly port: number }
  /**
   * SRV records, such as `_peers._tcp.hypersync.default.svc.cluster.local`. A target may have any host name.
   * One whose first label is a node ID is tried first for that node.
   */
  | { readonly kind: 'srv'; readonly name: string }
  /**
   * The pods behind a headless service. A pod's host name, or else its name, is the node ID. `port` is the port's name.
   */
  | { readonly kind: 'kubernetes'; readonly service: string; readonly port: string; readonly api: KubernetesApi };

/** Receives the results of discovery. */
export interface DiscoveryHandlers {
  /** Receives the full list, sorted by address: once at the start and after each change. */
  readonly found: (peers: readonly DiscoveredPeer[]) => void;
  /** Receives HS-2209, once per run of identical failures. The last list stays in use, and the lookup is retried. */
  readonly failed: (error: HyperSyncError) => void;
}

/** A running discovery. */
export interface Discovery {
  /** Signals that a member needs to be reached, which triggers a new lookup on sources without change notifications. */
  miss(): void;
  stop(): void;
}

/** Tracks a discovery source until stopped. */
export function discover(
  source: DiscoverySource,
  handlers: DiscoveryHandlers,
  deps: { readonly time?: TransportTime; readonly random?: Random; readonly names?: Resolver } = {},
): Discovery {
  const { time = systemTime, random = systemRandom, names = dns } = deps;
  const stop = new AbortController();
  let wakeUp = (): void => {};
  const pause = (ms: number): Promise<void> =>
    new Promise((resolve) => {
      if (stop.signal.aborted) return resolve();
      const cancel = time.wake(time.monotonic() + ms * 1000, resolve);
      wakeUp = () => {
        cancel();
        resolve();
      };
    });
  let missing = Promise.withResolvers<void>();
  const missed = async (): Promise<void> => {
    await missing.promise;
    missing = Promise.withResolvers();
  };
  const peerSource =
    source.kind === 'kubernetes' ? kubernetesSource(source, pause) : dnsSource(source, names, pause, missed);
  void follow(peerSource, handlers, stop.signal, (failures) => pause(retryDelay(failures, random)));
  return {
    miss: () => missing.resolve(),
    stop() {
      stop.abort();
      wakeUp();
      missing.resolve();
    },
  };
}

async function follow(
  source: PeerSource,
  { found, failed }: DiscoveryHandlers,
  signal: AbortSignal,
  backOff: (failures: number) => Promise<void>,
): Promise<void> {
  let known: string | null = null;
  let lastError: string | null = null;
  for (let failures = 0; !signal.aborted;) {
    try {
      const peers = sortedByAddress(await source.list(signal));
      if (signal.aborted) return;
      if (known !== JSON.stringify(peers)) found(peers);
      known = JSON.stringify(peers);
      lastError = null;
      failures = 0;
      await source.change(signal);
    } catch (error) {
      if (signal.aborted) return;
      const message = `Member discovery failed: ${errorFrom(error).message}`;
      if (message !== lastError) failed(new HyperSyncError(codes.discoveryFailed, message, { cause: error }));
      lastError = message;
      await backOff(failures++);
    }
  }
}

function sortedByAddress(peers: readonly DiscoveredPeer[]): readonly DiscoveredPeer[] {
  return [...peers].sort((a, b) => (a.address < b.address ? -1 : 1));
}
