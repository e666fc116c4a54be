/** @file Reads processes from /proc, as proc(5) describes it, and signals them. */
import { readdirSync, readFileSync } from 'node:fs';
import { errorCode } from './error-code.ts';

/**
 * What the processes of one command inherit. The ID is in the name of an environment variable, and is also the soft
 * RLIMIT_LOCKS, which Linux has not enforced since 2.4.25. The limit survives a cleared environment, and the variable
 * survives a nested guard.
 */
export interface Marker {
  readonly id: number;
  /** No process of the command started before this time, in clock ticks since boot. */
  readonly notBefore: number;
}

export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** In clock ticks since boot. */
  readonly startTime: number;
  readonly hasExited: boolean;
}

const GONE_OR_FORBIDDEN = new Set(['ENOENT', 'ESRCH', 'EACCES', 'EPERM']);

export function markerVariable({ id }: Marker): string {
  return `HYPERSYNC_GUARD_${id}`;
}

export function listPids(): number[] {
  return readdirSync('/proc').map(Number).filter(Number.isInteger);
}

export function readProcess(pid: number): ProcessEntry | undefined {
  const stat = readProcFile(pid, 'stat');
  if (stat === '') return undefined;
  // The second field is the program's name, which may contain spaces and parentheses.
  const [state, ...numbers] = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  const field = (position: number): number => Number(numbers[position - 4]);
  // A process whose main thread has ended is shown as a zombie while its other threads run.
  const threads = field(20);
  const hasExited = (state === 'Z' || state === 'X') && threads <= 1;
  return { pid, parent: field(4), group: field(5), session: field(6), startTime: field(22), hasExited };
}

/** Returns undefined if the process is gone. */
export function hasMarker(pid: number, marker: Marker): boolean | undefined {
  const limits = readProcFile(pid, 'limits');
  if (limits === '') return undefined;
  if (/^Max file locks +(\d+)/m.exec(limits)?.[1] === String(marker.id)) return true;
  return `\0${readProcFile(pid, 'environ')}`.includes(`\0${markerVariable(marker)}=`);
}

/** Signals a process, or a process group if `target` is negative, unless it is gone or belongs to another user. */
export function sendSignal(target: number, signal: NodeJS.Signals): void {
  // The targets 0 and -1 mean the caller's group and all processes.
  if (Math.abs(target) <= 1) return;
  try {
    process.kill(target, signal);
  } catch (error) {
    if (!GONE_OR_FORBIDDEN.has(errorCode(error))) throw error;
  }
}

/** Returns an empty text if the process is gone, or if this user may not inspect it. */
function readProcFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch (error) {
    if (GONE_OR_FORBIDDEN.has(errorCode(error))) return '';
    throw error;
  }
}
