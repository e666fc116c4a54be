/**
 * @file Measures the machine's speed while the tests run. A shared virtual machine can slow down by a factor of two
 * within hours, so a limit on CPU seconds alone would reject changes because of other tenants.
 */
import { isMainThread, Worker, workerData } from 'node:worker_threads';

/**
 * CPU microseconds of one `yardstick()` on a typical machine. It was calibrated against the duration of the whole test
 * run on a slow and on a typical machine.
 */
const USUAL_MICROS = 12_000;
const EVERY_MS = 3000;

/**
 * Starts measuring on a worker thread. The returned function gives the slowdown relative to a typical machine, at least
 * 1.
 */
export function watchPace(): () => number {
  const mean = new Int32Array(new SharedArrayBuffer(4));
  new Worker(new URL(import.meta.url), { workerData: mean }).unref();
  return () => Math.max(1, Atomics.load(mean, 0) / USUAL_MICROS);
}

/**
 * A fixed workload that resembles the tests. It uses no project code, so a regression cannot raise its own time limit.
 */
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
