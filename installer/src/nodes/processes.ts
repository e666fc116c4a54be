import { readdirSync, readFileSync, readlinkSync, realpathSync } from 'node:fs';
import { uptime } from 'node:os';
import { dirname } from 'node:path';

/**
 * Returns the directories in which this installation's `serve` processes hold a lock file. Every release locks its data
 * directory, so this finds it however it was configured. Processes that this user may not inspect are left out.
 */
export function runningDataDirs(root: string): readonly string[] {
  return nodeProcesses(root).flatMap((pid) =>
    visible(() => readdirSync(`/proc/${pid}/fd`))
      .flatMap((fd) => visible(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)]))
      .filter((path) => path.endsWith('/lock'))
      .map((path) => dirname(path)),
  );
}

/** The place of `starttime` among the fields that follow the name in /proc/PID/stat, and its unit. */
const START_FIELD = 19;
const TICK_MS = 10;

/** Returns how long each of this installation's `serve` processes has been running, in ms. */
export function nodeUptimes(root: string): readonly number[] {
  return nodeProcesses(root)
    .flatMap((pid) => visible(() => [readFileSync(`/proc/${pid}/stat`, 'utf8')]))
    .map((stat) => Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[START_FIELD]))
    .map((started) => uptime() * 1000 - started * TICK_MS);
}

function nodeProcesses(root: string): readonly string[] {
  const roots = [root, ...visible(() => [realpathSync(root)])];
  const isRuntime = (word: string): boolean =>
    roots.some((one) => word.startsWith(`${one}/`)) && /\/(current|generations\/\d+)\/runtime\//.test(word);
  const processes = visible(() => readdirSync('/proc')).filter((name) => /^\d+$/.test(name));
  return processes.filter((pid) => {
    const words = visible(() => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0'));
    return words.includes('serve') && words.some(isRuntime);
  });
}

/** Returns nothing if the process has ended or belongs to another user. */
function visible(read: () => readonly string[]): readonly string[] {
  try {
    return read();
  } catch (thrown) {
    if ((thrown as NodeJS.ErrnoException).syscall === undefined) throw thrown;
    return [];
  }
}
