import assert from 'node:assert/strict';
import { join } from 'node:path';
import type { LifeEvent } from '../life.ts';
import { saveBackup } from './backup.ts';

/** All members are lost, and the procedure for disaster recovery brings everything back in a new cluster. */
export const newCluster: LifeEvent = {
  name: 'new-cluster',
  interrupts: true,
  async happen(life) {
    const lost = life.cluster;
    const passphrase = life.writeFile('passphrase', 'the passphrase of the key backup\n');
    const keyBackup = [join(lost.folder, 'keys.backup'), '--passphrase-file', passphrase];
    await life.workload.pause();
    const snapshot = await saveBackup(life, 'new-cluster');
    await life.pickMember().hypersync('personal-data', 'keys', 'save', ...keyBackup);
    const rewind = life.remember();
    // This erases a subject that is in both backups. The erasure reaches the key backup when that is renewed.
    await life.work();
    await life.pickMember().hypersync('personal-data', 'keys', 'save', ...keyBackup);
    await life.stopApplications();
    await lost.stop();

    life.cluster = life.newCluster();
    // Then the new members' files have neither a policy nor personal data, which must come from the backup.
    life.cluster.ownsSettings = lost.ownsSettings;
    await life.cluster.form(join(lost.members[0]!.host.folder, 'root'));
    const member = life.pickMember();
    const security = lost.ownsSettings ? ['--security', 'restore'] : [];
    await member.hypersync('snapshot', 'restore', snapshot, '--exact', '--allow-weaker', ...security);
    await member.hypersync('personal-data', 'keys', 'restore', ...keyBackup);
    if (lost.ownsSettings) assert.equal((await member.hypersync('access', 'show')).settings.policy, life.policy);
    assert.equal((await member.hypersync('personal-data', 'status')).keys.missingValues, 0);
    rewind('new cluster');
    await life.startApplications();
  },
};
