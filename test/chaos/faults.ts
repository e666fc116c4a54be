import { closeSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { issueCertificates } from '@hypersync/network';
import { hasSmallDisk, type HostCluster } from './cluster.ts';
import type { Blow, Fault } from './fault.ts';
import { HALF_WORKING } from './half-working.ts';
import { Attacker, type Target } from './hostile.ts';
import type { Lan } from './network/lan.ts';
import { damageLog, tearLog } from './log-end.ts';
import { missingPrograms } from './programs.ts';
import { DAMAGED_SEGMENT, STATE_DAMAGE } from './state-damage.ts';
import { versionsOf } from '../e2e/harness/versions.ts';

const RAFT = versionsOf('raft');

const others = ({ cluster, host }: Blow): readonly string[] => cluster.hosts.filter((other) => other !== host);

const killed: Fault = {
  name: 'killed',
  async strike({ cluster, host }) {
    await cluster.end(host, 'SIGKILL');
    return () => cluster.serve(host);
  },
};

const moved: Fault = {
  name: 'killed, restarted at a new address',
  lacks: (lan) => lan.lacks('move'),
  async strike({ cluster, host }) {
    await cluster.end(host, 'SIGKILL');
    cluster.lan.move(host);
    return () => cluster.serve(host);
  },
};

const rebooted: Fault = {
  name: 'killed, restarted with a different monotonic clock',
  lacks: (lan) => lan.lacks('privileges') ?? missingPrograms('unshare'),
  async strike({ cluster, host, random }) {
    await cluster.end(host, 'SIGKILL');
    const offset = random.between(1, 1_000_000);
    const reboot = ['unshare', '--time', '--monotonic', String(offset), '--boottime', String(offset)];
    return () => cluster.serve(host, [], reboot);
  },
};

const frozen: Fault = {
  name: 'frozen',
  async strike({ cluster, host }) {
    cluster.signal(host, 'SIGSTOP');
    return async () => cluster.signal(host, 'SIGCONT');
  },
};

const unplugged: Fault = {
  name: 'network link down',
  async strike({ cluster, host }) {
    cluster.lan.plug(host, 'down');
    return async () => cluster.lan.plug(host, 'up');
  },
};

const mute: Fault = {
  name: 'outbound traffic blocked',
  async strike(blow) {
    const { cluster, host } = blow;
    for (const other of others(blow)) cluster.lan.silence(host, other);
    return async () => others(blow).forEach((other) => cluster.lan.unsilence(host, other));
  },
};

const apart: Fault = {
  name: 'partitioned from one member',
  async strike(blow) {
    const { lan } = blow.cluster;
    const other = blow.random.pick(others(blow));
    lan.silence(blow.host, other);
    lan.silence(other, blow.host);
    return async () => {
      lan.unsilence(blow.host, other);
      lan.unsilence(other, blow.host);
    };
  },
};

const degradedLink: Fault = {
  name: '20 to 60 ms delay and 2 % packet loss each way',
  lacks: (lan) => lan.lacks('disturb'),
  async strike({ cluster, host }) {
    const line = await cluster.lan.disturb(host);
    return () => line.close();
  },
};

const clock: Fault = {
  name: 'wall clock an hour ahead, then set back',
  async strike({ cluster, host }) {
    cluster.signal(host, 'SIGUSR2');
    return async () => cluster.signal(host, 'SIGUSR2');
  },
};

/** The value written, ten at a time, until the log needs a new file. The log has two files of at most 16 MiB. */
const BULK = new Uint8Array(64 * 1024);
const MOST_BULK = 60;

const full: Fault = {
  name: 'disk full',
  lacks: (lan) => lan.lacks('privileges'),
  prepare: async (cluster) => cluster.mountSmallDisk(),
  hosts: (all) => all.filter(hasSmallDisk),
  async strike(blow) {
    const { cluster, host } = blow;
    const ballast = join(cluster.dataOf(host), 'ballast');
    fill(ballast);
    const client = cluster.client(others(blow)[0]!);
    const write = (): Promise<unknown> => client.propose('bulk', BULK, { timeoutMs: 60_000 });
    const seen = { full: false, over: false };
    // The node retries automatically, so the error is visible only intermittently.
    const watch = async (): Promise<void> => {
      while (!seen.full && !seen.over) {
        seen.full = (await cluster.report(host)).fault?.code === 'HS-2027';
        await pause(10);
      }
    };
    const watching = watch();
    for (let i = 0; i < MOST_BULK && !seen.full; i++) await Promise.all(Array.from({ length: 10 }, write));
    seen.over = true;
    await watching;
    client.close();
    if (!seen.full) throw new Error(`${host} took no notice of a full disk`);
    return async () => rmSync(ballast);
  },
};

function fill(path: string): void {
  const file = openSync(path, 'w');
  const zeros = new Uint8Array(1024 * 1024);
  try {
    while (writeSync(file, zeros) > 0);
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).code !== 'ENOSPC') throw thrown;
  } finally {
    closeSync(file);
  }
}

/** More than raft keeps of its log, and enough for several checkpoints. */
const MISSED_MIB = 16;

const outrun: Fault = {
  name: 'killed, then sent a checkpoint',
  async strike(blow) {
    const { cluster, host } = blow;
    await cluster.end(host, 'SIGKILL');
    const client = cluster.client(others(blow)[0]!);
    const value = new Uint8Array(512 * 1024);
    for (let i = 0; i < 2 * MISSED_MIB; i++) await client.propose(`large-${i % 16}`, value, { timeoutMs: 60_000 });
    client.close();
    return async () => {
      await cluster.serve(host);
      await cluster.back(host);
      if (!cluster.outputOf(host).includes('state.fetching')) throw new Error(`${host} fetched no checkpoint`);
    };
  },
};

const torn: Fault = {
  name: 'killed, torn write at the end of the log',
  async strike({ cluster, host }) {
    await cluster.end(host, 'SIGKILL');
    tearLog(cluster.dataOf(host));
    return () => cluster.serve(host);
  },
};

const damaged: Fault = {
  name: 'killed, log corrupted',
  async strike({ cluster, host }) {
    const { epoch } = await cluster.report(host);
    await cluster.end(host, 'SIGKILL');
    damageLog(cluster.dataOf(host));
    return async () => {
      await cluster.serve(host);
      await cluster.back(host);
      if ((await cluster.report(host)).epoch === epoch) throw new Error(`${host} goes on with a damaged log`);
      // The node leaves its former files to the operator. Two such copies would fill the small disk.
      rmSync(join(cluster.dataOf(host), 'set-aside'), { recursive: true });
    };
  },
};

const LIVES_MS = 3000;
const NOTICE_MS = 60_000;

/** Each other node's connection error for the host, or null if it is connected. */
function problemsWith(blow: Blow): Promise<readonly (string | null)[]> {
  const problemAt = async (other: string): Promise<string | null> => {
    const { members } = await blow.cluster.report(other);
    return members.find(({ id }) => id === blow.host)!.peer!.problem;
  };
  return Promise.all(others(blow).map(problemAt));
}

const expired: Fault = {
  name: 'certificate expired, then renewed',
  lacks: (lan) => lan.lacks('hangUp'),
  async strike(blow) {
    const { cluster, host } = blow;
    const read = (path: string): string => readFileSync(cluster.fileOf(host, path), 'utf8');
    const authority = { certificate: read('ca.crt'), key: read('../ca.key') };
    const [address = ''] = cluster.peerAddressOf(host).split(':');
    // Certificates are backdated by one hour.
    const days = (3_600_000 + LIVES_MS) / 86_400_000;
    const issued = issueCertificates({ nodes: [{ id: host, hosts: [address] }], authority, days }).nodes.get(host)!;
    writeFileSync(cluster.fileOf(host, 'node.crt'), issued.certificate);
    writeFileSync(cluster.fileOf(host, 'node.key'), issued.key);
    cluster.signal(host, 'SIGHUP');
    await pause(LIVES_MS + 1000);
    cluster.lan.hangUp(host);
    const isRefused = (problems: readonly (string | null)[]): boolean =>
      !problems.includes(null) && problems.some((problem) => problem!.includes('expired'));
    for (const end = performance.now() + NOTICE_MS; !isRefused(await problemsWith(blow)); await pause(100))
      if (performance.now() > end) throw new Error(`${host} is not refused for its expired certificate`);
    return async () => {
      if ((await problemsWith(blow)).includes(null)) throw new Error(`${host} got in with an expired certificate`);
      await cluster.configure('raft', [host]);
      cluster.signal(host, 'SIGHUP');
    };
  },
};

/** The most that a node's memory may grow during a flood, in MiB. */
const MOST_GROWTH = 150;

/**
 * Creates a flood fault. The first member is the attacker, because the member with the smaller ID dials.
 * @param code The error code that the target must reject the attacker with.
 */
function attacked(name: string, code: string, attack: (blow: Blow, target: Target) => Attacker): Fault {
  return {
    name,
    hosts: (all) => all.slice(1),
    async strike(blow) {
      const { cluster, host } = blow;
      const before = cluster.memoryOf(host);
      const written = refusals(cluster, host, code);
      const attacker = attack(blow, { id: host, address: cluster.peerAddressOf(host) });
      return async () => {
        const growth = cluster.memoryOf(host) - before;
        await attacker.stop();
        if (growth > MOST_GROWTH) throw new Error(`${host} took ${growth} MiB under attack`);
        // Rejections are logged at most once a minute, and at shutdown.
        await cluster.restart(host);
        if (refusals(cluster, host, code) <= written)
          throw new Error(`${host} did not write down that it was attacked`);
      };
    },
  };
}

const hostileMember = attacked('flooded by a malicious member', 'HS-2207', ({ cluster, random }, target) => {
  const [as = ''] = cluster.hosts;
  const read = (name: string): string => readFileSync(cluster.fileOf(as, name), 'utf8');
  const credentials = { ca: read('ca.crt'), certificate: read('node.crt'), key: read('node.key') };
  return Attacker.member(as, credentials, target, random);
});

const unauthenticatedFlood = attacked('flooded by an unauthenticated peer', 'HS-2208', ({ random }, target) =>
  Attacker.unauthenticated(target, random),
);

const migrated: Fault = {
  name: 'migration to pbft and back to raft',
  async strike({ cluster, host }) {
    // Leaving pbft needs the request at two members, because one may be Byzantine.
    const asked = [host, cluster.hosts.find((other) => other !== host)!];
    const go = async (target: { readonly mechanism: string; readonly allowWeaker?: true }): Promise<void> => {
      await Promise.all(asked.map((one) => cluster.migrate(one, target)));
    };
    await go({ mechanism: 'pbft' });
    return () => go({ mechanism: 'raft', allowWeaker: true });
  },
};

const upgraded: Fault = {
  name: 'plugin upgraded, then rolled back',
  async prepare(_, vendor) {
    await vendor.publish('build', 'raft', '--version', RAFT.next);
    await vendor.publish('publish');
  },
  async strike({ cluster, host }) {
    const change = async (command: string, ...args: string[]): Promise<void> => {
      await cluster.install(host, command, ...args);
      await cluster.restart(host);
    };
    // A host that has rolled this release back in an earlier round takes it only if the channel is named.
    await change('upgrade', '--channel', 'stable');
    return () => change('rollback');
  },
};

/** Counts the host's audit log entries for peers rejected with this code. */
function refusals(cluster: HostCluster, host: string, code: string): number {
  const folder = join(cluster.dataOf(host), 'audit');
  const texts = readdirSync(folder).map((name) => readFileSync(join(folder, name), 'latin1'));
  const lines = texts.flatMap((text) => text.split('\n'));
  return lines.filter((line) => line.includes('"event":"peers.refused"') && line.includes(code)).length;
}

export const FAULTS: readonly Fault[] = [
  killed,
  moved,
  rebooted,
  frozen,
  unplugged,
  mute,
  apart,
  degradedLink,
  clock,
  full,
  outrun,
  torn,
  damaged,
  ...STATE_DAMAGE,
  ...HALF_WORKING,
  expired,
  hostileMember,
  unauthenticatedFlood,
  migrated,
  upgraded,
];

/** Process, network and disk faults that take only seconds, for the test that runs on every change. */
export const QUICK_FAULTS: readonly Fault[] = [
  moved,
  torn,
  frozen,
  unplugged,
  mute,
  apart,
  degradedLink,
  clock,
  DAMAGED_SEGMENT,
];

/** Splits faults into those that this network and machine support, and a reason for each of the others. */
export function sortOut(
  faults: readonly Fault[],
  lan: Lan,
): { possible: readonly Fault[]; missing: readonly string[] } {
  const all = faults.map((fault) => ({ fault, reason: fault.lacks?.(lan) ?? null }));
  return {
    possible: all.filter(({ reason }) => reason === null).map(({ fault }) => fault),
    missing: all.filter(({ reason }) => reason !== null).map(({ fault, reason }) => `${fault.name}: ${reason}`),
  };
}
