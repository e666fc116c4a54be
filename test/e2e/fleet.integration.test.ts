import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { expect, it, onTestFinished } from 'vitest';
import { startFleet } from './fleet.ts';
import { run, Vendor } from './harness/vendor.ts';

it('hosts and npm install from an object store while one of two servers is killed', async () => {
  const vendor = await Vendor.create();
  onTestFinished(() => vendor.close());
  const license = await vendor.license('Basic');
  await using fleet = await startFleet(vendor.path('vendor/tree'));
  const { url } = fleet.proxy;
  const redirects = (): number => fleet.proxy.requests().filter(({ status }) => status === 307).length;

  const flags = ['--tier', 'Basic', '--license', license, '--registry', url];
  const installations = Promise.all(['a', 'b', 'c'].map((host) => vendor.install(host, ...flags)));
  await expect.poll(redirects, { interval: 2, timeout: 60_000 }).toBeGreaterThan(0);
  fleet.servers[0]!.kill('SIGKILL');
  const redirectsBeforeKill = redirects();
  for (const { code, stdout, stderr } of await installations) {
    expect(code, stderr).toBe(0);
    expect(stdout + stderr).not.toContain('X-Amz-Signature');
  }
  expect(redirects()).toBeGreaterThan(redirectsBeforeKill);
  expect(fleet.proxy.requests().filter(({ path, status }) => path.endsWith('.tgz') && status === 200)).toEqual([]);

  mkdirSync(vendor.path('npm'));
  const token = readFileSync(license, 'utf8').trim();
  writeFileSync(vendor.path('npm/.npmrc'), `registry=${url}/\n${url.slice('http:'.length)}/:_authToken=${token}\n`);
  const options = [
    '--prefix',
    vendor.path('npm'),
    '--cache',
    vendor.path('cache'),
    '--no-audit',
    '--no-update-notifier',
  ];
  const npm = await run('npm', ['install', '@hypersync/mechanism-raft', '--registry', url, ...options]);
  expect(npm.code, npm.stderr).toBe(0);
});
