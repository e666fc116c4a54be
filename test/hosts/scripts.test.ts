import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { printedCommands } from '../harness/printed-commands.ts';
import { Site } from './harness/site.ts';
import { SiteVendor } from './harness/vendor.ts';

const README = readFileSync(new URL('../../deployment/README.md', import.meta.url), 'utf8');

it("the README's commands start a node, and deploy.sh restarts a host's nodes in turn and leaves a masked updater alone", async () => {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site);
  const [host] = await site.boot(1);
  await vendor.install(host);
  const [, commands] = /\n## Run nodes as services\n.*?```sh\n(.*?)```/s.exec(README)!;
  await host.run(commands!, { user: 'admin' });

  // The same host stands in for the second one, so that the two nodes are a quorum.
  await host.run(`
    ip address add 10.0.0.2/24 dev eth0
    cp -r /home/admin/cluster/b /etc/hypersync/
    sed -i 's/127.0.0.1:8000/127.0.0.1:8001/' /etc/hypersync/b/node.yaml
    chown -R root:hypersync /etc/hypersync/b; chmod -R g+rX /etc/hypersync/b
    systemctl mask hypersync-updater@b
    systemctl enable --now hypersync@b
    hypersync status --config /etc/hypersync/a/node.yaml --wait 90`);
  expect((await host.attempt('hypersync status')).stderr).toContain('several nodes: "a", "b"');

  await vendor.publishRuntime(() => {});
  const deploy = 'dist/deployment/deploy.sh --tier Basic --yes';
  const withoutCurl = await host.attempt(`mv /usr/bin/curl /root; trap 'mv /root/curl /usr/bin' EXIT; ${deploy}`);
  expect(withoutCurl).toMatchObject({ code: 78, stderr: expect.stringContaining('curl') });
  expect(await host.run('readlink /var/lib/hypersync/current')).toBe('generations/1');

  const steps = (await host.run(`${deploy} 2>&1`)).match(/restarting hypersync@\w|hypersync@\w(?=.service is ready)/gi);
  expect(steps?.slice(0, 4)).toEqual([
    'restarting hypersync@a',
    'hypersync@a',
    'restarting hypersync@b',
    'hypersync@b',
  ]);
  expect(await host.unit('hypersync-updater@b', 'LoadState')).toBe('masked');

  // The steps that a node prints without its quorum name its own unit and file.
  await host.run('systemctl disable --now hypersync@b');
  const status = 'hypersync status --config /etc/hypersync/a/node.yaml';
  const advice = await host.until(`{ ${status} 2>&1 || true; } | grep 'lost for good'`);
  await host.run(printedCommands(advice, 'lost for good')[0], { user: 'admin' });
  await host.run(`${status} --wait 60`);

  // No node could start again with a revoked license, so rollback.sh stops none.
  await host.write('/root/revoked.jwt', await vendor.license('basic', '--serial', 'revoked'));
  await host.run('hyper-install license revoked.jwt --force');
  await vendor.workspace.publish('license', 'revoke', 'revoked');
  expect(await host.attempt('hyper-install upgrade')).toMatchObject({ code: 77 });
  const pid = await host.unit('hypersync@a', 'MainPID');
  expect(await host.attempt('dist/deployment/rollback.sh')).toMatchObject({ code: 77 });
  expect(await host.run('readlink /var/lib/hypersync/current')).toBe('generations/1');
  expect(await host.unit('hypersync@a', 'MainPID')).toBe(pid);
});
