/** @file One cluster, from `init` to the last `leave`. Each test builds on the one before. */
import { createPublicKey } from 'node:crypto';
import { systemRandom } from '@hypersync/base';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { nodeSubject, openAuthority, signLeaf } from '@hypersync/network/issuing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { blocksOf } from '../e2e/harness/manual.ts';
import type { Host } from './harness/host.ts';
import { Site } from './harness/site.ts';
import { INSTALLER, SiteVendor } from './harness/vendor.ts';

const HYPERSYNC = '/var/lib/hypersync/bin/hypersync';
const ISSUER = '/var/lib/hypersync-issuer';

let site: Site;
let vendor: SiteVendor;
let h1: Host, h2: Host, h3: Host;

beforeAll(async () => {
  site = await Site.create();
  vendor = await SiteVendor.create(site);
  [h1, h2, h3] = await site.boot(3);
  await Promise.all([vendor.install(h1), vendor.install(h2), vendor.deliver(h3)]);
});

afterAll(async () => {
  await vendor?.close();
  await site?.close();
});

async function json(host: Host, command: string, options = {}) {
  const value = JSON.parse(await host.run(`${command} --output json`, options));
  checkOutput(value);
  return value;
}

const invite = (flags = '', host = h1) => host.run(`hypersync invite ${flags}`);
const join = (host: Host, input: string, flags = '') => host.attempt(`${HYPERSYNC} join - ${flags}`, { input });
const memberNames = async (host = h1) =>
  (await json(host, 'hypersync members')).members.map(({ id }: { id: string }) => id);

async function expectNoNode(host: Host) {
  const files = 'find /etc/hypersync -mindepth 2; find /etc/systemd/system -name "hypersync*"';
  const units = 'systemctl list-units --no-legend --state=active,activating,failed "hypersync*"';
  expect(await host.run(`${files}; ${units}`)).toBe('');
}

it('init refuses a Byzantine mechanism without enough founders, and leaves nothing', async () => {
  for (const flag of ['', '--dry-run'])
    expect((await h1.attempt(`${HYPERSYNC} init --mechanism simple-bft ${flag}`)).stderr).toContain('Pass --expect 4');
  expect(await json(h1, `${HYPERSYNC} init --dry-run`)).toMatchObject({ node: 'h1', changed: true });
  await expectNoNode(h1);
});

it('init founds a cluster with defaults, and is safe to repeat', async () => {
  const founded = await json(h1, `sudo ${HYPERSYNC} init`, { user: 'admin' });
  expect(founded).toMatchObject({ node: 'h1', address: '10.0.0.1:7000', mechanism: 'raft', members: ['h1'] });
  await h1.run('sudo hypersync put color blue', { user: 'admin' });
  const pid = await h1.unit('hypersync@h1', 'MainPID');

  expect(await json(h1, 'hyper-install --tier basic --init')).toMatchObject({ changed: false, members: ['h1'] });
  expect(await json(h1, 'hyper-install --tier basic --init --dry-run')).toMatchObject({ node: 'h1', changed: false });
  for (const command of ['hypersync init', 'hyper-install --init --dry-run'])
    expect((await h1.attempt(`${command} --expect 4`)).stderr).toContain('--expect can no longer apply');
  expect(await h1.unit('hypersync@h1', 'MainPID')).toBe(pid);
  expect(await h1.unit('hypersync-updater@h1', 'ActiveState')).toBe('active');
  expect(await h1.read('/etc/hypersync/h1/node.yaml')).toContain('join: true');
});

it("validate.sh probes the node's API over TLS", async () => {
  expect(await h1.run('dist/deployment/validate.sh --installer true 2>&1')).toContain('hypersync@h1.service is ready');
});

it('other users cannot use the API, and the node cannot read the key of the CA', async () => {
  const status = 'curl -sk -o /dev/null -w "%{http_code}" https://127.0.0.1:8000/v1/cluster';
  expect(await h1.run(status, { user: 'guest' })).toBe('401');
  expect((await h1.attempt('hypersync get color', { user: 'guest' })).stderr).toContain('sudo');
  expect((await h1.attempt('cat /etc/hypersync/h1/node.key', { user: 'guest' })).code).toBe(1);
  expect(
    (await h1.attempt(`setpriv --reuid hypersync --regid hypersync --clear-groups cat ${ISSUER}/ca.key`)).code,
  ).toBe(1);
});

it('a refused join names its cause, leaves nothing, and does not use up the invitation', async () => {
  const input = await invite();
  expect(await json(h2, `${HYPERSYNC} join - --dry-run`, { input })).toMatchObject({ node: 'h2', changed: true });
  const { stderr } = await join(h2, input, '--address 10.0.0.77');
  expect(stderr).toMatch(/HS-2904[^]*cannot connect to this host at 10.0.0.77:7000/);
  await expectNoNode(h2);
  expect((await json(h1, 'hypersync invite list')).invitations).toMatchObject([{ state: 'open', usedBy: [] }]);
});

it('a join that the cluster refuses at the last step is taken back', async () => {
  await h2.write(
    '/etc/systemd/system/hypersync@.service.d/differ.conf',
    '[Service]\nEnvironment=CONSENSUS_CLUSTER_NAME=other\n',
  );
  const { code, stderr } = await join(h2, await invite());
  await h2.run('rm -r /etc/systemd/system/hypersync@.service.d; systemctl daemon-reload');
  expect([code === 0, stderr]).toEqual([false, expect.stringContaining('This host has not joined.')]);
  await expectNoNode(h2);
  expect(await h2.run('ls -A /var/lib/hypersync-nodes')).toBe('');
  expect(await memberNames()).toEqual(['h1']);
});

it("the manual's steps turn on audit checkpoints, and status warns while they cannot be written", async () => {
  const [steps] = blocksOf('packages/docs/reference/operations/enrollment.md', 'With signed audit checkpoints');
  const blocked = '/var/lib/hypersync-nodes/h1/audit-checkpoints';
  await h1.run(`touch ${blocked}\n${steps!.replaceAll('NAME', 'h1')}`);
  await h1.until(`hypersync status | grep 'checkpoint task fails.*${blocked}'`);
  await h1.run(`rm ${blocked}`);
  await expect.poll(() => h1.run('hypersync status'), { interval: 500 }).not.toContain('task fails');
});

it("two hosts join at once, and a bare one gets the cluster's license, release, channel and settings", async () => {
  await vendor.publishRuntime(() => {});
  await h2.run('hyper-install upgrade --release 2');
  expect(await h1.run('hypersync invite --uses 2 >invitation.txt; stat -c %a invitation.txt')).toBe('600');
  const input = await h1.read('invitation.txt');
  await h2.write('invitation.txt', input);
  await Promise.all([h2.run(`${HYPERSYNC} join -`, { input }), h3.run(`${INSTALLER} --join -`, { input })]);

  expect(await memberNames()).toEqual(['h1', 'h2', 'h3']);
  for (const host of [h2, h3]) {
    expect(await host.run('hypersync get color')).toBe('blue');
    expect(await host.json('hyper-install status --output json')).toMatchObject({
      release: 1,
      channel: 'stable',
      pin: null,
    });
  }
  const checkpoints = '/var/lib/hypersync-nodes/h3/audit-checkpoints/*/h3';
  await h3.run(`hypersync audit verify --checkpoints ${checkpoints} --public-key /etc/hypersync/h3/audit.pub`);
  expect(await json(h3, `${INSTALLER} --join -`, { input })).toMatchObject({ changed: false });
  const { expires } = await json(h3, 'hypersync renew');
  expect(Date.parse(expires) - Date.now()).toBeGreaterThan(360 * 86_400_000);
});

it('a revoked client is refused by every member, also by one that was down', async () => {
  const { folder } = await json(h1, 'sudo hypersync clients issue shop --role read', { user: 'admin' });
  const read = (host: Host) =>
    h1.attempt(
      `hypersync get color --clients ${host.address}:7100 --ca ${folder}/ca.crt --cert ${folder}/client.crt --key ${folder}/client.key`,
      { user: 'admin' },
    );
  expect((await read(h3)).stdout).toBe('blue');

  await h3.run('systemctl stop hypersync@h3');
  await json(h1, 'hypersync clients revoke shop');
  await h3.run('systemctl start hypersync@h3; hypersync status --wait 90');
  for (const host of [h1, h2, h3]) expect((await read(host)).stderr).toContain('revoked');
  expect((await json(h1, 'hypersync clients list')).clients).toContainEqual(
    expect.objectContaining({ name: 'shop', state: 'revoked' }),
  );
});

it('a removed member must leave before it can join again, and keeps its audit checkpoints', async () => {
  await h1.run('hypersync members remove h3');
  expect((await join(h3, await invite())).stderr).toMatch(/no longer a member[^]*hypersync leave/);
  await h3.run('hypersync leave --yes; ls /var/lib/hypersync-nodes/h3/audit-checkpoints/*/h3/*.json');
});

it('the cluster comes back after all hosts were off until their certificates expired', async () => {
  const pair = { certificate: await h1.read(`${ISSUER}/ca.crt`), key: await h1.read(`${ISSUER}/ca.key`) };
  const authority = openAuthority(pair, pair, Date.now());
  const past = { from: Date.now() - 1_800_000, to: Date.now() - 1000 };
  for (const host of [h1, h2]) {
    const folder = `/etc/hypersync/${host.name}`;
    const key = createPublicKey(await host.read(`${folder}/node.key`));
    const input = signLeaf(authority, nodeSubject(host.name, [host.address]), key, past, systemRandom);
    await host.run(`systemctl stop hypersync-renew@${host.name}.timer; cat >${folder}/node.crt`, { input });
    await host.cutPower();
  }
  await Promise.all([h1, h2].map((host) => host.start()));
  for (const host of [h1, h2]) {
    await host.until('curl --fail --silent --insecure --max-time 5 https://127.0.0.1:8000/readyz', 180);
    await host.until('hypersync status');
  }
  expect(await h2.run('hypersync get color')).toBe('blue');
});

it('a new CA replaces a lost issuer while the cluster serves', async () => {
  await h1.run(`systemctl disable --now hypersync-issuer; rm -r ${ISSUER}`);
  expect((await h2.attempt('hypersync renew')).stderr).toContain('HS-2903');

  const { address, caHash } = await json(h2, 'hypersync issuer start --new-ca');
  const use = `hypersync issuer use ${address} --ca-hash ${caHash}`;
  expect(await json(h2, 'hypersync renew')).toMatchObject({ renewed: false, waitsFor: ['h1'] });
  expect((await h2.attempt('hypersync issuer retire')).stderr).toContain('no certificate from the new CA');
  await json(h1, use);
  await json(h2, 'hypersync issuer retire --yes');
  for (const host of [h1, h2]) await host.run('hypersync renew');
  for (const host of [h1, h2]) {
    await host.run('hypersync renew');
    expect(await host.run(`grep -c BEGIN /etc/hypersync/${host.name}/ca.crt`)).toBe('1');
  }
  await h1.run('systemctl restart hypersync@h1; hypersync status --wait 90; hypersync put color green');
});

it('the first commands are still safe to repeat after that', async () => {
  expect(await json(h1, 'hyper-install --tier basic --init')).toMatchObject({ changed: false });
  expect(await json(h2, 'hypersync join invitation.txt')).toMatchObject({ changed: false });
  expect(await h1.unit('hypersync-issuer', 'ActiveState')).toBe('inactive');
});

it('an issuer moves to another host, and the old one signs no more', async () => {
  const move = async (from: Host, to: Host) => {
    await from.run('systemctl disable --now hypersync-issuer');
    const input = await from.run('tar -C /var/lib -c hypersync-issuer | base64');
    await to.run(`rm -rf ${ISSUER}; base64 -d | tar -C /var/lib -x`, { input });
    const { address } = await json(to, 'hypersync issuer start');
    expect((await from.attempt('hypersync clients issue late')).stderr).toContain('HS-2908');
    await from.run(`hypersync issuer use ${address}`);
  };
  await move(h2, h1);
  expect(await json(h2, 'hypersync renew --now')).toMatchObject({ renewed: true });
  expect((await h2.attempt('hypersync invite')).stderr).toContain('is at 10.0.0.1:7443');
  await move(h1, h2);
});

it('a host leaves, is refused by a full license, and joins again', async () => {
  expect((await h1.attempt('hypersync leave')).stderr).toMatch(/HS-1612[^]*--yes/);
  expect(await json(h1, 'hypersync leave --yes')).toMatchObject({ node: 'h1', stillListed: false });
  await expectNoNode(h1);
  expect(await memberNames(h2)).toEqual(['h2']);
  expect(await json(h1, 'hypersync leave')).toMatchObject({ node: null });

  const invitation = await invite('', h2);
  const install = async (nodes: string) => {
    await h2.write('new.jwt', await vendor.license('basic', '--nodes', nodes));
    await h2.run('hyper-install license new.jwt --force; systemctl restart hypersync@h2; hypersync status --wait 90');
  };
  await install('1');
  expect((await join(h1, invitation)).stderr).toMatch(/HS-2013[^]*allow 1 member/);
  await expectNoNode(h1);
  await install('3');
  expect(await join(h1, invitation)).toMatchObject({ code: 0, stderr: expect.stringContaining('h1/audit.pub') });
  expect(await h1.run('hypersync get color')).toBe('green');
});

it('the last member leaves only with --force, and takes the CA with it', async () => {
  await h1.run('hypersync leave --yes');
  expect((await h2.attempt('hypersync leave --yes')).stderr).toContain('--force');
  expect(await json(h2, 'hypersync leave --force')).toMatchObject({ hasIssuer: false });
  await expectNoNode(h2);
});

it('a founder that is lost before the founding can be replaced', async () => {
  // The issuer that has moved away would keep h1 from founding another cluster.
  await h1.run(`rm -r ${ISSUER}`);
  // As after a first installation, only root can read the license of h1, and h3 has none.
  await h1.run('chown -R root:root /var/lib/hypersync/license; chmod -R go= /var/lib/hypersync/license');
  await h3.run('rm /var/lib/hypersync/license/*');
  await h1.run('hypersync init --expect 3 --invitation invitation.txt');
  const input = await h1.read('invitation.txt');
  expect(await json(h2, 'hypersync join -', { input })).toMatchObject({ state: 'founding' });
  await h2.cutPower();
  expect((await join(h3, input)).stderr).toContain('members remove');

  await json(h1, 'hypersync members remove h2');
  await h3.run('hyper-install --join -', { input });
  await h2.start();
  await h2.run('hypersync leave --yes');
  expect(await json(h2, 'hypersync join -', { input })).toMatchObject({ members: ['h1', 'h2', 'h3'] });
  await h3.run('hypersync status --wait 60');
  await Promise.all([h2, h3].map((host) => host.cutPower()));
});

it('--init and --join work from a bundle, and keep it for the updater', async () => {
  await h1.run('hyper-install bundle --tier core --release 1 --out core.tgz');
  await h1.get('/root/core.tgz', site.folder);
  await Promise.all([vendor.stopRegistry(), h1.cutPower()]);
  const [h4, h5] = await site.boot(2);
  for (const host of [h4, h5]) await Promise.all([vendor.deliver(host), host.put(`${site.folder}/core.tgz`, '/root')]);

  await h4.run(`${INSTALLER} --tier core --offline core.tgz --init --mechanism crdt --invitation invitation.txt`);
  await h5.write('invitation.txt', await h4.read('invitation.txt'));
  const joined = await json(h5, `${INSTALLER} --offline core.tgz --join invitation.txt`);
  expect(joined).toMatchObject({ mechanism: 'crdt', members: ['h4', 'h5'] });
  expect(await h5.run('rm core.tgz; hyper-install upgrade')).toContain('Nothing to do');
});
