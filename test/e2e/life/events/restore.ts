import type { LifeEvent } from '../life.ts';
import { saveBackup } from './backup.ts';

/** A backup is restored into the same cluster, after further writes and an erasure. */
export const restore: LifeEvent = {
  name: 'restore',
  async happen(life) {
    await life.workload.pause();
    const file = await saveBackup(life, 'same-cluster');
    const rewind = life.remember();
    await life.work();
    await life.pickMember().hypersync('snapshot', 'restore', file, '--exact');
    rewind('same cluster');
  },
};
