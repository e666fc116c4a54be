import { readdirSync, readFileSync } from 'node:fs';

/** Returns an empty string if the process is gone. */
export function procFile(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8');
  } catch {
    return '';
  }
}

/** A zombie does not count, because an orphan may never be reaped in a container. */
export const isRunning = (pid: number): boolean => /\) [^ZX] /.test(procFile(pid, 'stat'));

/** Finds the supervisors of the guard with this marker by the last word of their command lines. */
export function findSupervisors(marker: string, name: 'hypersync-watchdog' | 'guard-sentinel'): number[] {
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => procFile(pid, 'cmdline').endsWith(`${name}\0`) && procFile(pid, 'environ').includes(marker));
}
