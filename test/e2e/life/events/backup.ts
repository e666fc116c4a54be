import { join } from 'node:path';
import type { Life, LifeEvent } from '../life.ts';

/** Saves and verifies a backup, and returns its file. */
export async function saveBackup(life: Life, name: string): Promise<string> {
  const member = life.pickMember();
  const file = join(life.cluster.folder, `${name}.snapshot`);
  await member.hypersync('snapshot', 'save', file);
  await member.offline('snapshot', 'verify', file);
  return file;
}

/** A backup is taken while the applications write. */
export const backup: LifeEvent = {
  name: 'backup',
  async happen(life) {
    await Promise.all([saveBackup(life, 'routine'), life.work()]);
  },
};
