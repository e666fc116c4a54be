/** @file Moves a large state from etcd into a cluster with the real commands, and out again. */
import { execFile } from 'node:child_process';
import { existsSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cleanEnvironment, cpuSeconds, megabytesOf } from '../lab.ts';
import type { BenchmarkRow } from '../result.ts';
import { ClientProcess } from './client-process.ts';
import { etcd, isEtcdInstalled, ours } from './contestants.ts';
import { installCheckout } from './installation.ts';
import { stop } from './processes.ts';

const MEBIBYTES = Number(process.env['BENCH_IMPORT_MIB'] ?? 2048);
/** Keeps etcd's snapshot for later runs, because filling etcd takes longer than the rest. */
const KEPT_FILE = process.env['BENCH_IMPORT_FILE'];
const VALUE_BYTES = 1024;
const TARGET_SECONDS = 300;
const MEMBER_INDEXES = [0, 1, 2];
const SAMPLE_MS = 200;
/** A short log keeps the memory of the three members small during the fill. */
const ETCD_FLAGS = ['--quota-backend-bytes', String(8 * 2 ** 30), '--snapshot-count', '3125'];

export async function etcdImportRows(): Promise<readonly BenchmarkRow[]> {
  if (!isEtcdInstalled()) {
    console.error("bench: etcd-import is skipped; install Debian's etcd-server and etcd-client");
    return [];
  }
  const { root, folder } = await installCheckout();
  const file = KEPT_FILE ?? join(folder, 'etcd.db');
  if (!existsSync(file)) await saveFilledEtcd(join(folder, 'import-etcd'), file);
  return measure(root, join(folder, 'import'), file);
}

async function saveFilledEtcd(folder: string, file: string): Promise<void> {
  const cluster = await etcd(folder, { flags: ETCD_FLAGS });
  try {
    cluster.processes.push(...(await Promise.all(MEMBER_INDEXES.map((memberIndex) => cluster.start(memberIndex)))));
    const leader = await cluster.leader();
    await using client = new ClientProcess(cluster);
    await client.order({ action: 'fill', keys: 1024 * MEBIBYTES, bytes: VALUE_BYTES }, [leader]);
    await run('etcdctl', '--endpoints', cluster.target([leader])[0], 'snapshot', 'save', file);
  } finally {
    for (const one of cluster.processes) await stop(one);
    rmSync(folder, { recursive: true });
  }
}

async function measure(root: string, folder: string, file: string): Promise<readonly BenchmarkRow[]> {
  const cluster = await ours(root, folder, { servesEtcdApi: true });
  const program = join(root, 'bin/hypersync');
  try {
    cluster.processes.push(...(await Promise.all(MEMBER_INDEXES.map((memberIndex) => cluster.start(memberIndex)))));
    await run(program, 'status', '--wait', '60', '--api', cluster.api(0));
    await run(program, 'quota', '4GiB', '--api', cluster.api(0));
    const [clients, member] = cluster.target(MEMBER_INDEXES);
    const tls = ['--cert', join(member, 'node.crt'), '--key', join(member, 'node.key')];
    const ca = join(member, 'ca.crt');
    const fileMebibytes = statSync(file).size / 2 ** 20;
    const imported = await run(
      program,
      'snapshot',
      'restore',
      '--exact',
      file,
      '--clients',
      clients,
      '--ca',
      ca,
      ...tls,
    );
    const nodeSeconds = cluster.processes.reduce((sum, { pid = 0 }) => sum + cpuSeconds(pid), 0);
    const endpoint = `https://${cluster.etcdApi.target([0])[0]}`;
    const exported = await run(
      'etcdctl',
      '--endpoints',
      endpoint,
      '--cacert',
      ca,
      ...tls,
      'snapshot',
      'save',
      join(folder, 'back.db'),
    );
    const target = { words: `below ${TARGET_SECONDS}`, met: imported.seconds < TARGET_SECONDS };
    return [
      row("size of etcd's snapshot", 'MiB', fileMebibytes),
      { ...row('time of the import', 's', imported.seconds), budget: target },
      row('CPU time of the command and the nodes for it', 's', imported.cpu + nodeSeconds),
      row('peak resident memory of the command', 'MiB', imported.peakMebibytes),
      row('time of the export', 's', exported.seconds),
      row('peak resident memory of the largest node', 'MiB', Math.max(...cluster.processes.map(peakOf))),
    ];
  } finally {
    for (const one of cluster.processes) await stop(one);
  }
}

interface Cost {
  readonly seconds: number;
  readonly cpu: number;
  readonly peakMebibytes: number;
}

async function run(program: string, ...args: string[]): Promise<Cost> {
  const start = performance.now();
  const running = promisify(execFile)(program, args, { env: cleanEnvironment() });
  const { child } = running;
  let sampled = { cpu: 0, peakMebibytes: 0 };
  const sampler = setInterval(() => {
    // A process that has just ended has no figure for its memory.
    sampled = { cpu: cpuSeconds(child.pid ?? 0), peakMebibytes: peakOf(child) || sampled.peakMebibytes };
  }, SAMPLE_MS);
  child.once('exit', () => clearInterval(sampler));
  await running.finally(() => clearInterval(sampler));
  return { seconds: (performance.now() - start) / 1000, ...sampled };
}

function peakOf({ pid = 0 }: { readonly pid?: number | undefined }): number {
  return (megabytesOf(pid, 'VmHWM') * 1e6) / 2 ** 20;
}

function row(what: string, unit: string, value: number): BenchmarkRow {
  return { group: 'etcd-import', what: `${MEBIBYTES} MiB: ${what}`, unit, ours: value, peer: null, budget: null };
}
