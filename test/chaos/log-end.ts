import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { overwrite } from './state-files.ts';

/** The last record of a node's log: its file, and where it ends. */
function lastRecord(data: string): { readonly file: string; readonly end: number } {
  const epochs = join(data, 'epochs');
  const newest = Math.max(...readdirSync(epochs).map(Number));
  const folder = join(epochs, String(newest), 'log');
  const files = readdirSync(folder).filter((name) => name.endsWith('.log'));
  for (const name of files.sort().reverse()) {
    const bytes = readFileSync(join(folder, name));
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end--;
    // The first sector is the file header.
    if (end > 512) return { file: join(folder, name), end };
  }
  throw new Error(`${folder} has no record`);
}

/** Simulates a power loss while an unacknowledged record is being appended. */
export function tearLog(data: string): void {
  const { file, end } = lastRecord(data);
  overwrite(file, end, new Uint8Array(300).fill(7));
}

/** Simulates disk corruption by flipping one bit near the end of the log. */
export function damageLog(data: string): void {
  const { file, end } = lastRecord(data);
  const [byte = 0] = readFileSync(file).subarray(end - 100);
  overwrite(file, end - 100, Uint8Array.of(byte ^ 1));
}
