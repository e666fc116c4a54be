/** @file The counters and tables that only Linux offers. Elsewhere, the tables are empty. */
import { readFile } from 'node:fs/promises';
import { readProc } from './proc.ts';
import { fallbackIf, isSystemCallError } from '../system-error.ts';

/** Returns the resident memory that the kernel cannot drop, or else all resident memory. */
export function anonymousBytes(): number {
  const [, kibibytes] = /^RssAnon:\s*(\d+)/m.exec(readProc('self/status')) ?? [];
  return kibibytes === undefined ? process.memoryUsage.rss() : 1024 * Number(kibibytes);
}

/** Returns how much this process has read; 0 if the kernel does not count that. */
export function bytesRead(): number {
  return Number(/^rchar: (\d+)$/m.exec(readProc('self/io'))?.[1] ?? 0);
}

/** Returns how many files this process may have open, which is Infinity if the system has no limit or does not say. */
export function openFileLimit(): number {
  return Number(/^Max open files +(\d+)/m.exec(readProc('self/limits'))?.[1] ?? Number.POSITIVE_INFINITY);
}

/** Returns the mounts that this process sees, in the format of proc_pid_mountinfo(5). */
export function mountTable(systemRoot = ''): string {
  return readProc('self/mountinfo', systemRoot);
}

/** Returns the IPv4 routes, one in each line. */
export function routeTable(): string {
  return readProc('net/route');
}

/** Returns the TCP sockets of this network namespace, one in each line. */
export async function tcpTable(): Promise<string> {
  const tables = ['tcp', 'tcp6'].map((name) =>
    readFile(`/proc/self/net/${name}`, 'latin1').catch(fallbackIf(isSystemCallError, '')),
  );
  return (await Promise.all(tables)).join('');
}

/** The file that holds 1 while SELinux is enforcing, and 0 while it is permissive. Other systems do not have it. */
export const SELINUX_MODE_FILE = '/sys/fs/selinux/enforce';
