import { expect, it } from 'vitest';
import { hypersyncOn, startByHand } from './harness/by-hand.ts';
import { Site } from './harness/site.ts';
import { SiteVendor } from './harness/vendor.ts';

const SERVICE = 'hypersync-backup@n1.service';

it('the backup service keeps its files from other users, and leaves good backups and free space on a full disk', async () => {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site);
  const [host] = await site.boot(1);
  await vendor.install(host);
  await startByHand([host]);
  await host.run('/var/lib/hypersync/bin/hyper-install services install');
  const hypersync = hypersyncOn(host);
  await host.run(`${hypersync} propose color blue`);

  await host.run(`systemctl start ${SERVICE}`);
  const file = await host.run('ls /var/lib/hypersync-backups/n1/*/n1/000001-*-1keys.snapshot');
  for (const user of ['guest', 'hypersync'])
    expect((await host.attempt(`runuser -u ${user} -- cat ${file}`)).stderr).toContain('Permission denied');
  const credentials = '--cacert ca.crt --cert node.crt --key node.key';
  expect(await host.run(`cd /etc/hypersync/n1; curl --silent ${credentials} https://127.0.0.1:8000/metrics`)).toMatch(
    /^hypersync_backup_last_success_timestamp_seconds [1-9]/m,
  );
  await host.until(`journalctl --unit ${SERVICE} | grep 'was saved'`, 10);

  await host.run('mkdir /mnt/small; mount -t tmpfs -o size=20m tmpfs /mnt/small');
  await host.run(`${hypersync} backups schedule --to /mnt/small --keep 1; systemctl start ${SERVICE}`);
  await host.run(`for key in 1 2 3 4; do printf %900000s | ${hypersync} propose large$key -; done`);
  await host.run('fallocate --length 15M /mnt/small/other');
  expect((await host.attempt(`${hypersync} backups run`)).stderr).toContain('HS-2942');
  expect(await host.run('ls /mnt/small/*/n1')).toMatch(/^000001-\S+$/);
  expect(await host.run(`${hypersync} status`)).toContain('The last attempt at a backup failed. HS-2942');

  // The volume now has room for two backups.
  await host.run(`truncate --size 8M /mnt/small/other; ${hypersync} backups schedule --keep 28`);
  for (let i = 0; i < 3; i++) await host.run(`${hypersync} backups run`);
  expect(await host.run('ls /mnt/small/*/n1')).toMatch(/^000003-\S+\n000004-\S+$/);
  expect((await host.attempt(`${hypersync} backups schedule --to /usr/local/backups`)).stderr).toContain(
    'cannot write',
  );
});
