import { codes, fromUtf8, HyperSyncError } from '@hypersync/base';
import { isUninstalled, type HostReport } from '@hypersync/base/host-report';
import { validateDocument } from '@hypersync/manifest';
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createFakeVendor, fakeRegistry, type FakeVendor } from '@hypersync/testkit';
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { failed, Host, passed, ROOT, writeSecret } from './fixture.ts';

interface Sent {
  readonly address: string;
  readonly token: string | null;
  readonly body: string;
}

/** A host whose registry records the reports that it receives. */
class ReportingHost extends Host {
  readonly sent: Sent[] = [];
  /** Runs before a report is accepted. */
  accept: (signal: AbortSignal) => Promise<unknown> = async () => {};

  constructor(vendor: FakeVendor) {
    super(vendor);
    this.registry = ({ address, token, signal }) => ({
      ...fakeRegistry(vendor),
      sendReport: async (body) => {
        await this.accept(signal!);
        validateDocument('host-report', JSON.parse(fromUtf8(body)), 'the report');
        this.sent.push({ address, token: token?.reveal() ?? null, body: fromUtf8(body) });
      },
    });
  }

  get last(): HostReport {
    return JSON.parse(this.sent.at(-1)!.body) as HostReport;
  }

  get outcomes(): readonly string[] {
    return this.last.outcomes.map(({ release, from, result, code }) => `${from}>${release} ${result} ${code}`);
  }

  async publish(version: string): Promise<void> {
    await this.vendor.addPlugin('gossip', version);
    this.vendor.publish();
  }
}

const newHost = async (): Promise<ReportingHost> =>
  new ReportingHost(await createFakeVendor({ mechanisms: ['gossip'] }));

async function optedIn(): Promise<ReportingHost> {
  const host = await newHost();
  expect((await host.run('reports', 'enable')).code).toBe(0);
  expect((await host.run('--tier', 'core')).code).toBe(0);
  return host;
}

it('sends nothing before the opt-in or after its withdrawal, and in between exactly what it shows', async () => {
  const host = await newHost();
  const license = await host.vendor.license('pro');
  await host.run('--tier', 'pro', '--license', writeSecret(license));
  const off = await host.json('reports', 'show');
  checkOutput(off.json);
  expect(off.json).toMatchObject({ enabled: false, report: { release: 1, tier: 'pro' } });
  expect((await host.json('reports', 'send')).json.error.code).toBe(codes.reportsDisabled);
  expect(host.sent).toEqual([]);

  expect((await host.json('reports', 'enable')).json).toMatchObject({ enabled: true, pending: false });
  await host.publish('1.1.0');
  await host.run('upgrade');
  const { stdout: body } = await host.run('reports', 'show');
  expect(host.sent).toHaveLength(2);
  expect(host.sent[1]).toEqual({ address: host.vendor.anchor.registry, token: license, body });
  expect(host.last).toMatchObject({ release: 2, packages: { '@hypersync/mechanism-gossip': '1.1.0' } });

  expect((await host.run('reports', 'disable')).stdout).toContain('Reports are off');
  await host.run('rollback');
  expect(host.sent).toHaveLength(2);
  expect(host.disk.readDirectory(`${ROOT}/trust`).filter((name) => name.startsWith('report'))).toEqual([]);
});

it('gives each copy of a machine image an ID of its own, which lasts, and keeps that of the original', async () => {
  const host = await optedIn();
  const original = host.last.installation;
  const { machine } = host.environment();
  const idOn = async (identity: string): Promise<string> => {
    host.overrides = { machine: { ...machine, identity: () => identity } };
    await host.run('upgrade');
    expect(JSON.parse((await host.run('reports', 'show')).stdout)).toEqual(host.last);
    return host.last.installation;
  };
  const ids = [await idOn('first copy'), await idOn('second copy')];
  expect(new Set([original, ...ids]).size).toBe(3);
  expect([await idOn('first copy'), await idOn('')]).toEqual([ids[0], original]);
});

it('reports failed self-tests, failed verification and rollbacks by their codes alone', async () => {
  const host = await optedIn();
  await host.publish('1.1.0');
  await host.run('upgrade');
  await host.publish('1.2.0');
  host.selfTest = () => failed;
  for (let tries = 0; tries < 2; tries++) expect((await host.run('upgrade', '--channel', 'stable')).code).toBe(83);
  host.selfTest = () => passed;
  await host.publish('1.3.0');
  const name = '@hypersync/mechanism-gossip@1.3.0';
  const made = host.vendor.artifacts.get(name)!;
  host.vendor.artifacts.set(name, { ...made, tarball: made.tarball.with(30, 7) });
  const { error } = (await host.json('upgrade')).json;
  expect((await host.run('rollback')).code).toBe(0);
  expect(host.outcomes).toEqual([
    'null>1 installed null',
    '1>2 installed null',
    '2>3 self-test-failed HS-1608',
    `2>4 verification-failed ${error.code}`,
    '2>2 rolled-back null',
  ]);
  expect(host.last.release).toBe(1);
  expect(host.sent.map(({ body }) => body).join()).not.toMatch(/decided nothing|\/var\//);
});

it('records no outcome for a move between releases that have the same contents', async () => {
  const host = await optedIn();
  host.vendor.publish();
  await host.run('upgrade');
  expect(host.last.release).toBe(2);
  await host.run('rollback', '--to', '1');
  expect([host.last.release, host.outcomes]).toEqual([1, ['null>1 installed null']]);
});

it('reports its removal together with the earlier failures, but not a removal that was refused', async () => {
  const host = await optedIn();
  await host.publish('1.1.0');
  host.selfTest = () => failed;
  await host.run('upgrade');
  await host.run('uninstall');
  expect(isUninstalled(host.last)).toBe(false);
  expect((await host.json('uninstall', '--yes')).json.kept).toEqual([]);
  expect(isUninstalled(host.last)).toBe(true);
  expect(host.outcomes).toContain('1>2 self-test-failed HS-1608');
});

it('reports a change of license, and keeps a failure with the tier in which it occurred', async () => {
  const host = await optedIn();
  await host.run('--tier', 'pro', '--license', writeSecret(await host.vendor.license('pro')));
  await host.publish('1.1.0');
  await host.run('upgrade');
  await host.run('rollback');
  const renewed = await host.vendor.license('pro', { serial: 'renewed', sequence: 9 });
  await host.run('license', writeSecret(renewed));
  expect(host.sent.at(-1)?.token).toBe(renewed);

  await host.run('--tier', 'core', '--channel', 'stable', '--yes');
  expect(host.outcomes.slice(3)).toEqual(['2>2 rolled-back null', '1>2 installed null']);
  expect(host.last.packages['@outcome-tier/3']).toBe('0.0.0-pro');
  expect(host.last.packages['@outcome-tier/4']).toBeUndefined();
  await host.run('uninstall', '--yes');
  expect(host.last.packages['@outcome-tier/3']).toBe('0.0.0-pro');
});

it('uninstalls even if the registry cannot be told', async () => {
  const host = await optedIn();
  host.accept = () => Promise.reject(new HyperSyncError(codes.registryUnreachable, 'No route.'));
  const { code, stderr } = await host.run('uninstall', '--yes');
  expect([code, stderr]).toEqual([0, expect.stringContaining('the removal could not be reported')]);
});

it('reports the channel and the pin, and opens no connection for an offline command', async () => {
  const host = await optedIn();
  host.file(`${ROOT}/choice.json`, JSON.stringify({ channel: 'beta', pin: 1, declined: [] }));
  await host.run('upgrade', '--offline', '/tmp/missing.tgz');
  expect(host.sent).toHaveLength(1);
  await host.run('reports', 'send');
  expect(host.last).toMatchObject({ channel: 'beta', pinned: true });
});

it('does not blame the release for a network error or a declined prompt', async () => {
  const host = await optedIn();
  await host.publish('0.9.0');
  expect((await host.json('upgrade')).json.error.code).toBe(codes.confirmationRequired);
  const { registry } = host;
  host.registry = (options) => ({
    ...registry(options),
    tarball: () => Promise.reject(new HyperSyncError(codes.registryUnreachable, 'No route.')),
  });
  expect((await host.run('upgrade', '--yes')).code).toBe(69);
  await host.run('reports', 'send');
  expect(host.outcomes).toEqual(['null>1 installed null']);
});

it('gives up on a registry that hangs, sends the report later, and repeats an unchanged one daily', async () => {
  const host = await optedIn();
  await host.publish('1.1.0');
  host.accept = async (signal) => {
    await once(signal, 'abort');
    throw new HyperSyncError(codes.interrupted, 'Aborted.');
  };
  const upgraded = await host.run('upgrade', '--output', 'ndjson');
  expect(upgraded).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`left for later (${codes.registryTimeout})`),
  });
  expect(JSON.parse(upgraded.stdout.trim().split('\n').at(-1)!).kind).toBe('apply');
  expect((await host.json('reports')).json.pending).toBe(true);
  host.accept = async () => {};
  for (let runs = 0; runs < 2; runs++) await host.run('upgrade');
  expect(host.sent).toHaveLength(2);
  expect(host.outcomes).toContain('1>2 installed null');
  host.clock.set(host.vendor.now + 21 * 3_600_000);
  await host.run('upgrade');
  expect(host.sent).toHaveLength(3);
});

it('keeps the destination, takes a damaged consent for none, and leaves nothing behind when uninstalled', async () => {
  const host = await optedIn();
  const { installation } = host.last;
  expect((await host.run('reports', 'enable', '--to', 'http://reports.example')).code).toBe(78);
  await host.run('reports', 'enable', '--to', 'https://reports.example');
  await host.run('reports', 'send');
  expect([host.sent.at(-1)?.address, host.last.installation]).toEqual(['https://reports.example', installation]);
  host.sent.length = 0;
  host.file(`${ROOT}/trust/reports.json`, '{"installation":');
  await host.publish('1.1.0');
  expect((await host.run('upgrade')).code).toBe(0);
  expect((await host.run('reports')).stderr).toContain('damaged');
  expect(host.sent).toEqual([]);
  expect((await host.json('uninstall', '--yes')).json.kept).toEqual([]);
});
