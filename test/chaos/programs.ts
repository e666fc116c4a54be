import { spawnSync } from 'node:child_process';

/** Which of these programs this machine does not have, for people; null when it has all. */
export function missingPrograms(...programs: readonly string[]): string | null {
  const missing = programs.filter((program) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0);
  return missing.length === 0 ? null : `no ${missing.join(', ')}`;
}
