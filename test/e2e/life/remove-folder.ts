import { execFile } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { promisify } from 'node:util';

/**
 * Removes a folder with read-only installations. It must not block, because this process carries the traffic between
 * the members, also for the other seeds that run at the same time.
 */
export async function removeFolder(folder: string): Promise<void> {
  await promisify(execFile)('chmod', ['-R', 'u+rwX', folder]);
  await rm(folder, { recursive: true });
}
