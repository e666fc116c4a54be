import type { NodeId } from '@hypersync/interface';
import type { Transport } from '@hypersync/network';
import type { KeyRing } from '../driver/key-ring.ts';
import type { NodeParts } from '../lifecycle/deps.ts';
import type { Disk } from '../storage/disk.ts';
import type { NodeRecord } from '../telemetry/node-stats.ts';

/** Wraps a node's dependencies to measure network traffic, disk flush latency and signature verification. */
export function observedParts(parts: NodeParts, record: NodeRecord): NodeParts {
  const { network, storage, keys, time } = parts;
  const seconds = (): number => time.monotonic() / 1_000_000;
  return {
    ...parts,
    network: async (handlers) =>
      observedTransport(
        await network({
          ...handlers,
          message: (from, channel, bytes, lane) => {
            record.trafficWith(from).receivedBytes += bytes.length;
            handlers.message(from, channel, bytes, lane);
          },
        }),
        record,
      ),
    keys: (members) => observedKeys(keys(members), record, seconds),
    storage: {
      lives: storage.lives,
      latest: () => storage.latest(),
      begin: (entrance) => storage.begin(entrance),
      retire: (before) => storage.retire(before),
      openDisk: async (epoch) => observedDisk(await storage.openDisk(epoch), record, seconds),
    },
  };
}

function observedTransport(transport: Transport, record: NodeRecord): Transport {
  return {
    self: transport.self,
    connect: (peers) => transport.connect(peers),
    peers: () => transport.peers(),
    close: (options) => transport.close(options),
    send(to: NodeId, channel, bytes, lane) {
      const sent = transport.send(to, channel, bytes, lane);
      if (sent) record.trafficWith(to).sentBytes += bytes.length;
      return sent;
    },
  };
}

function observedKeys(keys: KeyRing, record: NodeRecord, seconds: () => number): KeyRing {
  return {
    sign: (self, message) => keys.sign(self, message),
    async verify(signer, message, signature) {
      const began = seconds();
      const valid = await keys.verify(signer, message, signature);
      record.signatures.checked(valid, began, seconds());
      return valid;
    },
  };
}

function observedDisk(disk: Disk, record: NodeRecord, seconds: () => number): Disk {
  return {
    get newest() {
      return disk.newest;
    },
    get durable() {
      return disk.durable;
    },
    write: (batch) => disk.write(batch),
    async flush() {
      const began = seconds();
      const tokens = await disk.flush();
      record.syncLatencies.add(seconds() - began);
      return tokens;
    },
    image: () => disk.image(),
    close: () => disk.close(),
  };
}
