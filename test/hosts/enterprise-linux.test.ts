import { expect, it } from 'vitest';
import { Site } from './harness/site.ts';
import { REGISTRY, SiteVendor } from './harness/vendor.ts';

const ADMIN = { user: 'admin' };
const FILES = `find /etc /usr /var/lib /var/tmp /tmp /root -iname '*hyper*' -not -path '/usr/lib/systemd/*' | sort`;

it("a host with RHEL's traits is told what it lacks, then runs a node, and is left clean", async () => {
  await using site = await Site.create();
  await using vendor = await SiteVendor.create(site, { servesInstaller: true });
  const [host] = await site.boot(1, { likeRhel: true });
  await vendor.trustOn(host);
  await host.write('license.jwt', await vendor.license('basic'), ADMIN);
  expect((await host.attempt('systemd-run --wait --property PrivateUsers=yes true')).stderr).toContain('status=217');
  const init = `curl -fsSL ${REGISTRY}/install.sh | sudo sh -s -- --tier Basic --license license.jwt --init`;

  const before = await host.run(FILES);
  await host.run('mv /usr/bin/gzip /usr/bin/systemd-sysusers /usr/bin/systemd-run /opt');
  expect(await host.attempt(init, ADMIN)).toMatchObject({ code: 78, stderr: expect.stringContaining('tar, gzip.') });
  await host.run('mv /opt/tar /opt/gzip /usr/bin; mv /usr/lib/*/libatomic.so.1* /opt');
  expect(await host.attempt(init, ADMIN)).toMatchObject({
    code: 78,
    stderr: expect.stringMatching(/needs libatomic\.so\.1.*\n.*install the package libatomic1/),
  });
  await host.run('mv /opt/libatomic.so.1* /usr/lib/$(uname -m)-linux-gnu');
  expect(await host.attempt(init, ADMIN)).toMatchObject({
    code: 78,
    stderr: expect.stringContaining('systemd-sysusers, systemd-run.'),
  });
  expect(await host.run(FILES)).toBe(before);

  await host.run('mv /opt/systemd-* /usr/bin');
  await host.write('/usr/local/bin/hypersync', 'another program');
  expect(await host.run(`${init} 2>&1`, ADMIN)).toMatch(/hypersync is not a link[^]*is ready/);
  await host.run('sudo hypersync propose color blue', ADMIN);
  for (const unit of ['hypersync@h1', 'hypersync-updater@h1', 'hypersync-issuer']) {
    const limits = await host.read(`/proc/${await host.unit(unit, 'MainPID')}/limits`);
    expect(limits, unit).toMatch(/^Max core file size +0 +0 /m);
  }

  await host.run('sudo systemctl stop hypersync@h1 hypersync-issuer; sudo hyper-install uninstall --yes', ADMIN);
  expect(await host.run(`find /usr/bin /usr/local -name '*hyper*'`)).toBe('/usr/local/bin/hypersync');
});
