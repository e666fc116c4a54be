import { join } from 'node:path';
import type { Life, LifeEvent } from '../life.ts';

/** Saves and verifies a backup, and returns its file. */
export async function saveBackup(life: Life, name: string): Promise<string> {
  const member = life.pickMember();
  const file = join(life.cluster.folder, `${name}.snapshot`);
  await member.hypersync('snapshot', 'save', file).catch((thrown: unknown) => {
    // The file is saved even if the data keys have no backup yet.
    if (!String(thrown).includes('HS-2948')) throw thrown;
  });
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
