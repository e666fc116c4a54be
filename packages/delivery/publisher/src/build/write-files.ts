import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * Writes files that will be distributed. Their modes ignore the umask: 0755 for directories and `programs`, and 0644
 * for the rest.
 */
export function writeFiles(
  directory: string,
  files: ReadonlyMap<string, Uint8Array>,
  programs: readonly string[] = [],
): void {
  for (const [path, bytes] of files) {
    const file = join(directory, path);
    mkdirSync(dirname(file), { recursive: true });
    for (let folder = dirname(path); folder !== '.'; folder = dirname(folder))
      chmodSync(join(directory, folder), 0o755);
    writeFileSync(file, bytes);
    chmodSync(file, programs.includes(path) ? 0o755 : 0o644);
  }
  if (files.size > 0) chmodSync(directory, 0o755);
}
