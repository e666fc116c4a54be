/** @file Faults after which a member still runs and sends heartbeats, but cannot do all of its work. */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { withoutHangingDisks } from '../harness/hanging-disk.ts';
import type { Blow, Fault } from './fault.ts';
import { MAX_PAUSE_MS, untilDiscounted } from './progress.ts';

/** Writes a value that needs full-sized packets, through a member other than the target. */
async function writeLarge({ cluster, host }: Blow, bytes: number): Promise<void> {
  const other = cluster.hosts.find((one) => one !== host)!;
  await cluster.ask(other, (client) => client.propose('large', new Uint8Array(bytes), { timeoutMs: MAX_PAUSE_MS }));
}

const hungDisk: Fault = {
  name: 'disk hung',
  lacks: withoutHangingDisks,
  prepare: async (cluster) => cluster.useHangingDisks(),
  async strike({ cluster, host }) {
    const release = cluster.hangDisk(host);
    await untilDiscounted(cluster, host);
    return async () => release();
  },
};

const lostLargePackets: Fault = {
  name: 'large packets lost',
  lacks: (lan) => lan.lacks('shape'),
  async strike(blow) {
    const restore = blow.cluster.lan.shape(blow.host, 'small-packets');
    await writeLarge(blow, 8 * 1024);
    return async () => restore();
  },
};

const slowLink: Fault = {
  name: 'link limited to 2 Mbit/s',
  lacks: (lan) => lan.lacks('shape'),
  async strike(blow) {
    const restore = blow.cluster.lan.shape(blow.host, 'slow');
    await writeLarge(blow, 256 * 1024);
    return async () => restore();
  },
};

const lostDirectory: Fault = {
  name: 'killed, data directory lost',
  async strike({ cluster, host }) {
    await cluster.end(host, 'SIGKILL');
    // The directory itself may be a mount point.
    const directory = cluster.dataOf(host);
    for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
    return () => cluster.serve(host);
  },
};

export const HALF_WORKING: readonly Fault[] = [hungDisk, lostLargePackets, slowLink, lostDirectory];
