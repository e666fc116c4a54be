/**
 * @file Returns unused memory to the system once a node is idle. V8's memory reducer does that without a long pause,
 * but it waits for a program that hardly allocates, and heartbeats are too much for it. In memory saver mode it does
 * not wait. That mode would slow a busy node, so it is on only for a short time.
 */
import { setFlagsFromString } from 'node:v8';

const TICK_MS = 1000;
/** A process that uses less than this share of a core is idle. */
const IDLE_SHARE = 0.15;
/** A shorter pause in the load is not worth shrinking the heap for. */
const IDLE_TICKS = 10;
/** The reducer looks every eight seconds, and may need a second collection. */
const SAVING_TICKS = 10;
/** A light load also grows the heap in time. The reducer does nothing unless it has. */
const REPEAT_TICKS = 300;

function setMemorySaverMode(isOn: boolean): void {
  setFlagsFromString(isOn ? '--memory-saver-mode' : '--no-memory-saver-mode');
}

function processCpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Call it only from a program's entry point, because the mode applies to the whole process. */
export function releaseMemoryWhenIdle(setSaving = setMemorySaverMode, readCpuMs = processCpuMs): void {
  let cpuMs = readCpuMs();
  let idleTicks = 0;
  let isSaving = false;
  setInterval(() => {
    const before = cpuMs;
    cpuMs = readCpuMs();
    idleTicks = cpuMs - before < IDLE_SHARE * TICK_MS ? (idleTicks + 1) % REPEAT_TICKS : 0;

    const shouldSave = idleTicks >= IDLE_TICKS && idleTicks < IDLE_TICKS + SAVING_TICKS;
    if (shouldSave !== isSaving) setSaving(shouldSave);
    isSaving = shouldSave;
  }, TICK_MS).unref();
}
