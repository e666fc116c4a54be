import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { openDisk, type Disk } from '@hypersync/host/storage';
import { inTurn, pairedRatio, type Timings } from './paired.ts';
import { median, type BenchmarkRow } from './result.ts';

const ROUNDS = 9;
/** Batches per round: `ALONE` with one fsync each, and `TOGETHER` with one fsync per `GROUP`. */
const ALONE = 300;
const TOGETHER = 20_000;
const GROUP = 1000;
const VALUE = new Uint8Array(200).fill(7);
/** Number of entries retained. Older ones are deleted, as in a compacted log. */
const KEPT = 10_000;
const keyOf = (index: number): string => `log/${String(index).padStart(12, '0')}`;

/** Writes one row per batch and resolves when all are durable. */
type Writer = (from: number, count: number) => Promise<void>;

/** Compares the cost of durable writes in the write-ahead log and in node:sqlite with full durability. */
export async function storageRows(): Promise<readonly BenchmarkRow[]> {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync-bench-storage-'));
  const disk = await openDisk({ directory: join(folder, 'log') });
  const database = openDatabase(join(folder, 'sqlite.db'));
  try {
    const ours = logWriter(disk);
    const peer = sqliteWriter(database);
    const alone = await measure(ours, peer, ALONE, 1);
    const together = await measure(ours, peer, TOGETHER, GROUP);
    return [
      row('time per batch, one fsync each', ALONE, alone.wall),
      row('time per batch, 1,000 per fsync', TOGETHER, together.wall),
      row('CPU time per batch, 1,000 per fsync', TOGETHER, together.cpu),
    ];
  } finally {
    await disk.close();
    database.close();
    rmSync(folder, { recursive: true });
  }
}

/** The times in ms of each round, for the write-ahead log and for SQLite. */
type Pair = readonly [Timings, Timings];

async function measure(ours: Writer, peer: Writer, count: number, group: number): Promise<{ wall: Pair; cpu: Pair }> {
  const cpu: [number[], number[]] = [[], []];
  const contender = (name: string, write: Writer, spent: number[]) => {
    let from = 0;
    return {
      name,
      run: async () => {
        const start = process.cpuUsage();
        for (const end = from + count; from < end; from += group) await write(from, group);
        const { user, system } = process.cpuUsage(start);
        spent.push((user + system) / 1000);
      },
    };
  };
  const timings = await inTurn([contender('ours', ours, cpu[0]), contender('peer', peer, cpu[1])], ROUNDS);
  // The first round is a warm-up, which `inTurn` also leaves out of the wall times.
  for (const spent of cpu) spent.shift();
  return { wall: [timings.get('ours') ?? [], timings.get('peer') ?? []], cpu };
}

function row(what: string, batches: number, [ours, peer]: Pair): BenchmarkRow {
  const each = 1000 / batches;
  const ratio = pairedRatio(ours, peer);
  return {
    group: 'storage',
    what,
    unit: 'µs',
    ours: median(ours) * each,
    peer: { name: 'node:sqlite (WAL, FULL)', value: median(peer) * each, ratio },
    budget: null,
  };
}

function logWriter(disk: Disk): Writer {
  let token = 0;
  return async (from, count) => {
    for (let index = from; index < from + count; index++)
      disk.write({ token: ++token, sync: true, writes: [{ op: 'put', key: keyOf(index), value: VALUE }] });
    if (from % KEPT === 0)
      disk.write({
        token: ++token,
        sync: true,
        writes: [{ op: 'delete-range', from: '', to: keyOf(Math.max(0, from - KEPT)) }],
      });
    await disk.flush();
  };
}

function openDatabase(path: string): DatabaseSync {
  const database = new DatabaseSync(path);
  database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL');
  database.exec('CREATE TABLE image (key TEXT PRIMARY KEY, value BLOB) WITHOUT ROWID');
  return database;
}

function sqliteWriter(database: DatabaseSync): Writer {
  const put = database.prepare('INSERT INTO image VALUES (?, ?) ON CONFLICT DO UPDATE SET value = excluded.value');
  const forget = database.prepare('DELETE FROM image WHERE key < ?');
  return async (from, count) => {
    database.exec('BEGIN');
    for (let index = from; index < from + count; index++) put.run(keyOf(index), VALUE);
    if (from % KEPT === 0) forget.run(keyOf(Math.max(0, from - KEPT)));
    database.exec('COMMIT');
  };
}
