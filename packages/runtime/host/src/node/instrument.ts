import type { NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import type { Disk } from '@hypersync/storage';
import type { KeyRing } from '../driver/key-ring.ts';
import type { NodeDeps } from '../runner/deps.ts';
import type { NodeStats } from '../telemetry/node-stats.ts';

/** Wraps a node's dependencies to measure network traffic, disk flush latency and signature verification. */
export function instrument(deps: NodeDeps, stats: NodeStats): NodeDeps {
  const { network, storage, keys, time } = deps;
  const seconds = (): number => time.monotonic() / 1_000_000;
  return {
    ...deps,
    onWeightsCalculated: (took) => stats.weightLatencies.add(took),
    network: async (handlers) =>
      instrumentTransport(
        await network({
          ...handlers,
          message: (from, channel, bytes, lane) => {
            stats.trafficWith(from).receivedBytes += bytes.length;
            handlers.message(from, channel, bytes, lane);
          },
        }),
        stats,
      ),
    keys: (members) => instrumentKeys(keys(members), stats, seconds),
    storage: {
      ...storage,
      openDisk: async (epoch) => instrumentDisk(await storage.openDisk(epoch), stats, seconds),
    },
  };
}

function instrumentTransport(transport: Transport, stats: NodeStats): Transport {
  return {
    self: transport.self,
    connect: (peers, epoch, clusterId) => transport.connect(peers, epoch, clusterId),
    peers: () => transport.peers(),
    bulkProgress: (from) => transport.bulkProgress?.(from) ?? 0,
    close: (options) => transport.close(options),
    send(to: NodeId, channel, bytes, lane) {
      const sent = transport.send(to, channel, bytes, lane);
      if (sent) stats.trafficWith(to).sentBytes += bytes.length;
      return sent;
    },
  };
}

function instrumentKeys(keys: KeyRing, stats: NodeStats, seconds: () => number): KeyRing {
  return {
    sign: (self, message) => keys.sign(self, message),
    async verify(signer, message, signature) {
      const began = seconds();
      const valid = await keys.verify(signer, message, signature);
      stats.signatures.checked(valid, began, seconds());
      return valid;
    },
  };
}

function instrumentDisk(disk: Disk, stats: NodeStats, seconds: () => number): Disk {
  return {
    get newest() {
      return disk.newest;
    },
    get durable() {
      return disk.durable;
    },
    get records() {
      return disk.records;
    },
    write: (batch) => disk.write(batch),
    async flush() {
      const began = seconds();
      const tokens = await disk.flush();
      stats.syncLatencies.add(seconds() - began);
      return tokens;
    },
    image: () => disk.image(),
    close: () => disk.close(),
  };
}
