/** @file Inspects other processes: through /proc on Linux, and with ps and lsof elsewhere. */
import { existsSync, readdirSync, readlinkSync } from 'node:fs';
import { uptime } from 'node:os';
import { orElse, readProc } from './proc.ts';
import { IS_LINUX } from './support.ts';

/** The place of `starttime` among the fields that follow the name in /proc/PID/stat, and its unit. */
const START_FIELD = 19;
const TICK_MS = 10;
const TOOL_OPTIONS = {
  env: { PATH: '/usr/bin:/bin:/usr/sbin', LC_ALL: 'en_US.UTF-8' },
  encoding: 'utf8',
  timeout: 20_000,
  maxBuffer: 64 * 2 ** 20,
} as const;

export interface ListedProcess {
  readonly pid: number;
  /** Whether one of the process's arguments is exactly this. */
  hasArgument(argument: string): boolean;
  /** Whether one of its arguments starts with `prefix`, and goes on with a match of `rest`. */
  hasArgumentFrom(prefix: string, rest: RegExp): boolean;
}

/** Lists the processes that this user can see. */
export function listProcesses(): readonly ListedProcess[] {
  if (IS_LINUX) {
    const pids = orElse(() => readdirSync('/proc'), []).filter((name) => /^\d+$/.test(name));
    return pids.map((pid) => listed(Number(pid), readProc(`${pid}/cmdline`), '\0'));
  }
  const rows = outputOf('ps', '-A', '-ww', '-o', 'pid=', '-o', 'args=').matchAll(/^ *(\d+) +(.*)$/gm);
  return [...rows].map(([, pid, line = '']) => listed(Number(pid), line, ' '));
}

/** The line is not split into words, because ps separates them with spaces, which a path may contain too. */
function listed(pid: number, commandLine: string, separator: string): ListedProcess {
  const line = separator + commandLine + separator;
  return {
    pid,
    hasArgument: (argument) => line.includes(separator + argument + separator),
    hasArgumentFrom(prefix, rest) {
      const [, ...tails] = line.split(separator + prefix);
      return tails.some((tail) => rest.test(tail.split(separator, 1).join('')));
    },
  };
}

/** Returns the paths that a process has open; none if it has ended or belongs to another user. */
export function openFilesOf(pid: number): readonly string[] {
  if (!IS_LINUX) return outputOf('lsof', '-nP', '-Fn', '-p', String(pid)).match(/(?<=^n)\/.*/gm) ?? [];
  const descriptors = orElse(() => readdirSync(`/proc/${pid}/fd`), []);
  return descriptors.flatMap((fd) => orElse(() => [readlinkSync(`/proc/${pid}/fd/${fd}`)], []));
}

/** How a process is started. */
export interface Launch {
  readonly words: readonly string[];
  readonly variables: ReadonlyMap<string, string>;
  readonly cwd: string;
}

/** Returns how a process was started; null if it has ended or is another user's, or if this is not Linux. */
export function launchOf(pid: number): Launch | null {
  const cwd = orElse(() => readlinkSync(`/proc/${pid}/cwd`), null);
  if (cwd === null) return null;
  const pairs = readProc(`${pid}/environ`).matchAll(/([^=\0]+)=([^\0]*)/g);
  const variables = new Map(Array.from(pairs, ([, name = '', value = '']) => [name, value]));
  return { words: readProc(`${pid}/cmdline`).split('\0'), variables, cwd };
}

/** Returns how long a process has been running, in ms; null if it has ended. */
export function uptimeOf(pid: number): number | null {
  if (!IS_LINUX) return parseElapsed(outputOf('ps', '-o', 'etime=', '-p', String(pid)));
  const stat = readProc(`${pid}/stat`);
  if (stat === '') return null;
  const started = Number(stat.slice(stat.lastIndexOf(')') + 2).split(' ')[START_FIELD]);
  return uptime() * 1000 - started * TICK_MS;
}

/** Converts the `[[dd-]hh:]mm:ss` of POSIX ps to ms. Returns null if the text has no digits. */
export function parseElapsed(text: string): number | null {
  const fields = text.match(/\d+/g);
  if (fields === null) return null;
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = fields.map(Number).toReversed();
  return 1000 * (seconds + 60 * (minutes + 60 * (hours + 24 * days)));
}

/** Both tools exit with 1 when they find nothing, so only a failure to run is an error. */
function outputOf(tool: string, ...args: readonly string[]): string {
  // Every command imports this module, and on Linux none of them needs child processes for it.
  const { error, stdout } = process.getBuiltinModule('node:child_process').spawnSync(tool, args, TOOL_OPTIONS);
  if (error !== undefined) throw error;
  return stdout;
}

/** Returns a path that starts the running Node.js. On Linux, it works even if an update has removed the binary. */
export function interpreter(): string {
  return IS_LINUX && !existsSync(process.execPath) ? `/proc/${process.pid}/exe` : process.execPath;
}
