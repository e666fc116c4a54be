import { spawnSync } from 'node:child_process';

/** Returns a message naming the programs that are not installed, or null if all are. */
export function missingPrograms(...programs: readonly string[]): string | null {
  const missing = programs.filter((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0);
  return missing.length === 0 ? null : `no ${missing.join(', ')}`;
}
