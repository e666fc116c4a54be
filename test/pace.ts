/**
 * @file How much a CPU second does on this machine while the tests run. On rented machines that changes by a factor of more than two
 * within hours, so seconds alone would refuse a change for what the neighbours do.
 */
import { isMainThread, Worker, workerData } from 'node:worker_threads';

/**
 * CPU microseconds of one `yardstick()` on a usual machine. Derived: its time beside a run of all tests on a slow machine, divided by
 * how much longer they took there than on a usual one.
 */
const USUAL_MICROS = 12_000;
const EVERY_MS = 3000;

/** Measures from now on, in a thread of its own. What it returns tells how many times slower than usual the machine was, at least 1. */
export function watchPace(): () => number {
  const mean = new Int32Array(new SharedArrayBuffer(4));
  new Worker(new URL(import.meta.url), { workerData: mean }).unref();
  return () => Math.max(1, Atomics.load(mean, 0) / USUAL_MICROS);
}

/** What the tests do most: small objects, texts, maps. None of the project's code, which must not excuse itself by becoming slower. */
function yardstick(): number {
  const start = process.threadCpuUsage();
  const rows = new Map<string, unknown>();
  for (let i = 0; i < 10_000; i++) rows.set(`key ${i % 4096}`, JSON.parse(JSON.stringify({ i, list: [i, `${i}`] })));
  const { user, system } = process.threadCpuUsage(start);
  return user + system;
}

if (!isMainThread) {
  let [sum, count] = [0, 0];
  setInterval(() => {
    sum += yardstick();
    Atomics.store(workerData as Int32Array, 0, sum / ++count);
  }, EVERY_MS);
}
