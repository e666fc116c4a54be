/**
 * @file Every host of a cluster is replaced and its CA is changed, while one application writes. Each test builds on
 * the one before, and runs the commands that the product prints.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { BackgroundProcess } from '../harness/process.ts';
import type { Host } from './harness/host.ts';
import { Site } from './harness/site.ts';
import { INSTALLER, SiteVendor } from './harness/vendor.ts';

const HYPERSYNC = '/var/lib/hypersync/bin/hypersync';

let site: Site;
let vendor: SiteVendor;
let h1: Host, h2: Host, h3: Host, h4: Host, h5: Host, h6: Host;
let application: BackgroundProcess;

beforeAll(async () => {
  site = await Site.create();
  vendor = await SiteVendor.create(site);
  const volume = `${site.folder}/volume`;
  mkdirSync(volume);
  [h1, h2, h3, h4, h5, h6] = await site.boot(6, { volume });
  await Promise.all([...[h1, h2, h3, h5, h6].map((host) => vendor.install(host)), vendor.deliver(h4)]);
  await h1.write('three.jwt', await vendor.license('basic', '--nodes', '3'));
  await h1.run(`${INSTALLER} license three.jwt --force; ${HYPERSYNC} init --invitation /volume/invitation`);
  await h1.run('hypersync backups schedule --every 3h --keep 11');
  for (const host of [h2, h3]) await host.run(`${HYPERSYNC} join /volume/invitation`);
  await h1.run('for name in shop forgotten; do hypersync clients issue $name --out /volume/$name; done');

  const addresses = [h1, h2, h3, h4, h5, h6].map(({ address }) => `${address}:7100`);
  const program = fileURLToPath(new URL('harness/writer.ts', import.meta.url));
  application = site.onBridge(process.execPath, [program, `${volume}/shop`, ...addresses]);
  await application.firstLine();
});

afterAll(async () => {
  await vendor?.close();
  await site?.close();
});

async function json(host: Host, command: string) {
  const value = JSON.parse(await host.run(`${command} --output json`));
  checkOutput(value);
  return value;
}

/** Returns the indented commands in a text. */
const stepsIn = (text: string) => [...text.matchAll(/^ {2}(\S.*)$/gm)].map(([, command]) => command!);
const readAs = (client: string, host: Host) =>
  host.attempt(
    `cd /volume/${client}; hypersync get orders/0 --clients ${host.address}:7100 --ca /volume/shop/ca.crt --cert client.crt --key client.key`,
  );

it('one command on a bare host replaces a lost member under a full license, with its settings', async () => {
  await h3.run(`echo '  log_level: warn' >>/etc/hypersync/h3/node.yaml; hypersync backups schedule --every 2h --keep 7
    systemctl start hypersync-renew@h3; install -D /etc/hypersync/h3/node.crt /volume/lost/client.crt; cp /etc/hypersync/h3/node.key /volume/lost/client.key`);
  await h3.cutPower();
  await h1.run('hypersync invite --replace h3 >/volume/invitation');

  expect(await json(h4, `${INSTALLER} --join /volume/invitation`)).toMatchObject({
    node: 'h3',
    members: ['h1', 'h2', 'h3'],
  });
  expect(await json(h4, 'hypersync backups schedule')).toMatchObject({ intervalSeconds: 7200, keep: 7 });
  expect(await h4.read('/etc/hypersync/h3/node.yaml')).toContain('log_level: warn');
  expect((await readAs('lost', h2)).stderr).toContain('revoked');
});

it('a lost founder is replaced during a change to a new CA, whose issuer knows the clients', async () => {
  await h1.cutPower();
  await h2.run('hypersync status --wait 90 || true');
  const printed = await h2.run('hypersync issuer start --new-ca');
  expect(printed).toMatch(/phase 1 of 3[^]*Clients that depend on the old CA: "forgotten" .*"shop"/);
  await h4.run(stepsIn(printed)[0]!);
  await h2.run('hypersync invite --replace h1 >/volume/invitation');
  await h5.run(`${HYPERSYNC} join /volume/invitation`);

  expect(await json(h5, 'hypersync backups schedule')).toMatchObject({ intervalSeconds: 10_800, keep: 11 });
  expect(await json(h2, 'hypersync issuer status')).toMatchObject({ phase: 'clients', unrenewed: ['h2', 'h3'] });
});

it('the change ends only when no client depends on the old CA', async () => {
  const [renew, finish] = stepsIn(await h2.run('hypersync issuer status'));
  await json(h5, renew!.replace('DIRECTORY', '/volume/shop'));
  expect((await h2.attempt(finish!)).stderr).toContain('still depend on the old CA: "forgotten"');
  expect((await h2.attempt('hypersync issuer retire')).stderr).toMatch(/HS-1612[^]*cuts off[^]*"forgotten"[^]*--yes/);
  expect((await readAs('forgotten', h2)).stdout).toBe('paid');

  await h4.run('hypersync clients revoke forgotten');
  const [last] = stepsIn(await h2.run(finish!));
  for (const host of [h2, h4]) await host.run(last!);
  expect(await json(h2, 'hypersync issuer status')).toMatchObject({ phase: 'complete', trustsPreviousCa: false });
});

it("the issuer's host is replaced after the issuer is restored elsewhere from an old backup", async () => {
  await h2.run('hypersync clients issue leaked --out /volume/leaked');
  expect((await h2.attempt('echo x >other; hypersync issuer backup other')).stderr).toContain('would be lost');
  await json(h2, 'hypersync issuer backup /volume/issuer.backup');
  await h2.run('hypersync clients revoke leaked');
  await h2.cutPower();

  await h5.run(stepsIn(await h4.run('hypersync issuer restore /volume/issuer.backup'))[0]!);
  await h4.run('hypersync invite --replace h2 >/volume/invitation');
  await h6.run(`${HYPERSYNC} join /volume/invitation`);
  const { members } = await json(h6, 'hypersync members');
  expect(members).toMatchObject([h5, h6, h4].map(({ address }) => ({ address: `${address}:7000` })));
  expect(await json(h6, 'hypersync clients renew /volume/shop --now')).toMatchObject({ renewed: true });
  expect((await h6.attempt('hypersync clients renew /volume/leaked')).stderr).toContain('is revoked');
});

it('the application has lost no write, and none has failed', async () => {
  await application.stop();
  const report = JSON.parse(application.output().trim().split('\n').at(-1)!);
  process.stdout.write(`The application made ${report.written} writes, and the longest took ${report.longestMs} ms.\n`);
  expect(report).toMatchObject({ failures: [], missing: 0 });
});

it('a copy of a host that holds the connections of its member leaves without removing that member', async () => {
  const [copy] = await site.boot(1, { volume: `${site.folder}/volume` });
  await vendor.install(copy);
  const files = 'etc/hypersync/h2 var/lib/hypersync-nodes/h2 var/lib/hypersync-clusters';
  await h6.run(`systemctl stop hypersync@h2; tar -C / -cf /volume/h2.tar ${files}`);
  await copy.run(`${INSTALLER} services install; tar -C / -xf /volume/h2.tar; systemctl start hypersync@h2`);
  await copy.run('hypersync status --wait 90');
  await h6.run('systemctl start hypersync@h2');
  await h4.until("{ hypersync status || true; } | grep 'Two processes run as node'");

  expect((await copy.attempt('hypersync leave --yes')).stderr).toContain('HS-2216');
  await copy.run('hypersync leave --force');
  await h6.run('hypersync status --wait 90');
  expect(await h6.run('hypersync get orders/0')).toBe('paid');
});

it('a cluster that is rebuilt with its old CA serves its clients, but not the revoked one', async () => {
  await h4.run('hypersync snapshot save /volume/data.snapshot');
  await Promise.all([h5, h6].map((host) => host.cutPower()));
  await h4.run('systemctl stop hypersync@h3 hypersync-issuer; hypersync leave --force --remove-issuer');
  await h4.run('hyper-install --tier basic --init --issuer-backup /volume/issuer.backup');
  await h4.run('hypersync snapshot restore /volume/data.snapshot');

  expect((await readAs('shop', h4)).stdout).toBe('paid');
  expect((await readAs('leaked', h4)).stderr).toContain('revoked');
});
