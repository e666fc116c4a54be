// @module-tag slow
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { sha256Hex, canonicalJson, sha512Hex, toUtf8 } from '@hypersync/base';
import { memoryMetadataStore, OFFLINE_PATHS, OFFLINE_PERMIT, openTrustedCatalog } from '@hypersync/trust';
import { extract } from 'tar';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { readKeys, runPublisher } from '../../src/index.ts';
import { readBounded } from '../../src/durable-files.ts';
import { anchorFrom } from '../../src/publication/self-check.ts';
import { readHistory } from '../../src/releases/history.ts';
import { readState } from '../../src/tree/catalog-state.ts';
import { DAY, readHeads } from '../../src/tree/tuf-author.ts';
import { runCli } from '../run-cli.ts';
import { readTree, vendorThat, type VendorBox } from '../test-vendor.ts';

let vendor: VendorBox;
const path = (name: string): string => join(vendor.box, name);
const secret = (): string[] => ['--passphrase-file', path('pass')];
const run = (...args: string[]) => runCli(vendor, [...args, ...secret()]);
const start = (...command: string[]) =>
  runCli(vendor, ['keys', 'ceremony', 'start', path('c.json'), ...secret(), '--', ...command]);
const signArgs = (id: string) => [
  'keys',
  'ceremony',
  'sign',
  path('c.json'),
  '-w',
  path('none'),
  '--key',
  path(`offline/${id}.pem`),
];
const sign = (id: string, ...more: string[]) => run(...signArgs(id), '--yes', ...more);
const finish = () => run('keys', 'ceremony', 'finish', path('c.json'));
const advance = (days: number): void => vendor.clock.set(vendor.clock.now() + days * DAY);
const tree = () => readTree(vendor.workspace.paths.tree, (name) => name.includes('lock'));
const OK = { code: 0 };
const refused = (text: string) => ({
  code: expect.any(Number),
  stderr: expect.stringMatching(new RegExp(`error .*${text}`, 's')),
});
const YANK = ['recall', 'gossip@1.0.0', '--level', 'warn', '--reason', 'slow'];

async function complete(...holders: string[]): Promise<void> {
  for (const id of holders) expect(await sign(id)).toMatchObject(OK);
  expect(await finish()).toMatchObject(OK);
}

function edit(change: (text: string) => string): void {
  const text = readFileSync(path('c.json'), 'utf8');
  expect(change(text)).not.toBe(text);
  writeFileSync(path('c.json'), change(text));
}

beforeEach(async () => {
  vendor = await vendorThat('published');
  writeFileSync(path('pass'), vendor.passphrase.reveal());
  mkdirSync(path('offline'));
  const { keys } = vendor.workspace.paths;
  for (const name of readdirSync(keys).filter((one) => /^(root|targets)-\d/.test(one)))
    renameSync(join(keys, name), path(`offline/${name}`));
});
afterEach(() => vendor.remove());

test('a yank is shown to each holder, and is published only with all signatures', async () => {
  expect(await run(...YANK)).toMatchObject(refused('keys ceremony start'));
  const before = tree();
  expect(await start(...YANK)).toMatchObject(OK);
  const first = await sign('targets-1', '--output', 'json');
  expect(first.stderr).toMatch(/^\+ revocations\.json\/yanked: .*mechanism-gossip.*"reason":"slow"/m);
  expect(first.stderr).not.toContain('policy.json');
  expect(first.json()).toMatchObject({ complete: false, thresholds: [{ role: 'targets', threshold: 2 }] });
  await sign('targets-1');
  expect(await finish()).toMatchObject(refused('HS-1743.*1 of 2'));
  expect(tree()).toEqual(before);
  await complete('targets-2');
  expect((await vendor.client()).revocations.yanked).toMatchObject([{ level: 'warn' }]);
  expect(await finish()).toMatchObject(refused('HS-1742'));
});

test('a license is revoked while routine renewals continue with the online keys alone', async () => {
  await run('license', 'issue', '--customer', 'Globex', '--tier', 'PRO', '--serial', 'L-1');
  await start('license', 'revoke', 'L-1');
  const { keys } = vendor.workspace.paths;
  for (const name of readdirSync(keys).filter((one) => !/^(keys|snapshot|timestamp)/.test(one)))
    rmSync(join(keys, name));
  advance(40);
  expect(await run('publish', '--renew')).toMatchObject(OK);
  const store = memoryMetadataStore();
  await vendor.client({ store });
  expect((await sign('targets-1')).stderr).toContain('+ license-keys.json/revokedSerials: "L-1"');
  await complete('targets-2');
  await vendor.client({ store });
  expect(readHeads(vendor.workspace.paths.tree).targets?.version).toBe(2);
});

test('a ceremony without a command renews root and targets, even after they have expired', async () => {
  advance(400);
  await start();
  await complete('root-1', 'root-3', 'targets-1', 'targets-2');
  expect(readHeads(vendor.workspace.paths.tree).root?.document.signed.version).toBe(2);
  await (await vendor.client()).tierManifest('core');
});

test.each([
  ['root', ['root-1', 'root-2'], 'new'],
  ['targets', ['root-1', 'root-2', 'targets-2', 'new'], 'targets-1'],
])('a holder’s own key becomes a %s key once the old and the new thresholds are met', async (role, holders, last) => {
  const made = await run('keys', 'ceremony', 'keygen', path('offline/new'), '--output', 'json');
  await start('keys', 'rotate', '--role', role, '--public-key', path('offline/new.pub'));
  expect((await sign('root-1')).stderr).toContain(`+ root/roles/${role}/keyids: "${String(made.json()['keyId'])}"`);
  for (const id of holders) await sign(id);
  expect(await finish()).toMatchObject(refused('HS-1743'));
  await complete(last);
  expect(readKeys(vendor.workspace).at(-1)).toMatchObject({ role, state: 'active' });
  expect(readdirSync(vendor.workspace.paths.keys).filter((name) => /^(root|targets)-\d/.test(name))).toEqual([]);
  await vendor.client();
  rmSync(path('c.json'));
  expect(await start('keys', 'rotate', '--role', role, '--public-key', path('offline/new.pub'))).toMatchObject(
    refused('used before'),
  );
});

test.each([
  [
    ['--role', 'plugins'],
    ['targets-1', 'targets-2'],
  ],
  [
    ['--role', 'timestamp'],
    ['root-2', 'root-3'],
  ],
])('the rotation %j is signed by %j', async (flags, holders) => {
  await start('keys', 'rotate', ...flags);
  await complete(...holders);
  expect(readKeys(vendor.workspace).at(-1)?.id).toBe(`${flags[1]}-2`);
  await (await vendor.client()).tierManifest('core');
});

test.each([
  ['a quarantine', ['yank', 'gossip@1.1.0', '--level', 'quarantine', '--reason', 'bad'], ['targets-1', 'targets-2']],
  ['a rotation of a tier key', ['keys', 'rotate', '--role', 'tier-core'], ['targets-1', 'targets-2']],
  ['a rotation of the timestamp key', ['keys', 'rotate', '--role', 'timestamp'], ['root-1', 'root-2']],
])('%s survives the renewal of the tier roles, and replaces none of its files', async (_name, command, holders) => {
  await vendor.build('1.1.0', ['gossip']);
  await run('publish');
  await start(...command);
  advance(100);
  expect(await run('publish', '--renew')).toMatchObject(OK);
  const store = memoryMetadataStore();
  await (await vendor.client({ store })).tierManifest('core');
  const renewed = [...tree()].filter(([name]) => /^tuf\/metadata\/\d/.test(name));
  await complete(...holders);
  const { manifest } = await (await vendor.client({ store })).tierManifest('core');
  const gossip = manifest.plugins.find(({ mechanism }) => mechanism.id === 'gossip');
  expect(gossip?.version).toBe(command[0] === 'yank' ? '1.0.0' : '1.1.0');
  expect([...tree()]).toEqual(expect.arrayContaining(renewed));
});

test.each([
  [100, OK],
  [170, refused('HS-1742.*Version 2 of the targets')],
])(
  'mounted targets keys leave the proposed version to the ceremony until shortly before expiry: day %i',
  async (day, outcome) => {
    await start(...YANK);
    for (const id of ['targets-1', 'targets-2']) {
      await sign(id);
      renameSync(path(`offline/${id}.pem`), join(vendor.workspace.paths.keys, `${id}.pem`));
    }
    advance(day);
    expect(await run('publish', '--renew')).toMatchObject(OK);
    expect(await finish()).toMatchObject(outcome);
    expect(readHeads(vendor.workspace.paths.tree).targets?.version).toBe(2);
  },
);

test('a ceremony with the base digest of release 0.2.0 survives the renewal of the tier roles', async () => {
  await start(...YANK);
  const { directory, paths } = vendor.workspace;
  const [file = ''] = readdirSync(join(directory, 'ceremonies')).map((name) => join(directory, 'ceremonies', name));
  const { ceremony, keys, files } = JSON.parse(readFileSync(file, 'utf8')) as Record<string, unknown>;
  const stored = JSON.parse(canonicalJson(readState(paths.tree, 'Acme') as never));
  const parts = [1, ['1.targets.json', '1.tier-core.json'], stored, readKeys(vendor.workspace)];
  writeFileSync(file, JSON.stringify({ base: sha512Hex(toUtf8(JSON.stringify(parts))), ceremony, keys, files }));
  advance(100);
  expect(await run('publish', '--renew')).toMatchObject(OK);
  await complete('targets-1', 'targets-2');
  expect((await vendor.client()).revocations.yanked).toHaveLength(1);
});

const BUNDLE = (): string[] => ['bundle', '--tier', 'CORE', '--valid-for', '365d', '--out', path('core.tgz')];

test('a holder cannot sign a permit that has expired', async () => {
  expect(await start(...BUNDLE())).toMatchObject(OK);
  advance(366);
  expect(await sign('targets-1')).toMatchObject(refused('HS-1741.*expired'));
});

test('holders sign a bundle that a host accepts for a year, while renewals and releases continue', async () => {
  expect(await run(...BUNDLE())).toMatchObject(refused('keys ceremony start'));
  expect(await start(...BUNDLE())).toMatchObject(OK);
  const { stderr } = await sign('targets-1');
  for (const line of [
    '+ permit/expires: "2031-01-01',
    'release: 1 of core',
    'package: @hypersync/mechanism-gossip@1.0.0',
  ])
    expect(stderr).toContain(line);
  expect(await finish()).toMatchObject(refused('HS-1743.*1 of 2'));
  expect(existsSync(path('core.tgz'))).toBe(false);
  advance(100);
  await vendor.build('1.1.0', ['gossip']);
  expect(await run('publish')).toMatchObject(OK);
  await sign('targets-2');
  const before = tree();
  const finished = await runCli(vendor, ['keys', 'ceremony', 'finish', path('c.json'), '--output', 'json']);
  expect(finished.json()).toMatchObject({ kind: 'bundle', release: 1, file: path('core.tgz') });
  expect(tree()).toEqual(before);
  advance(260);
  await extract({ file: path('core.tgz'), cwd: vendor.box });
  const read = (name: string) => readBounded(path(`package/${OFFLINE_PATHS.metadata(name)}`), 1 << 20);
  const host = await openTrustedCatalog({
    anchor: anchorFrom(vendor.workspace.paths.tree, vendor.workspace, 1, 0),
    source: { fetch: async (name) => read(name) },
    store: memoryMetadataStore(),
    clock: vendor.clock,
    offlinePermit: read(OFFLINE_PERMIT),
  });
  expect((await host.tierManifest('core')).manifest.release).toBe(1);
});

test('a bundle is not written if it lacks a recall that was published during its ceremony', async () => {
  await start(...BUNDLE());
  for (const id of ['targets-1', 'targets-2']) await sign(id);
  renameSync(path('c.json'), path('bundle.json'));
  await start(...YANK);
  await complete('targets-1', 'targets-2');
  expect(await run('keys', 'ceremony', 'finish', path('bundle.json'))).toMatchObject(refused('HS-1742'));
  expect(existsSync(path('core.tgz'))).toBe(false);
});

test('a holder refuses a permit whose manifest is not the one in the file', async () => {
  await start(...BUNDLE());
  edit((text) => text.replaceAll('\\"release\\":1', '\\"release\\":2'));
  expect(await sign('targets-1')).toMatchObject(refused('manifest.json does not match its digest'));
});

const QUARANTINE = ['yank', 'gossip@1.1.0', '--level', 'quarantine', '--reason', 'bad'];

/** Rolls release 2, which has gossip 1.1.0 and crdt 1.1.0, out to a tenth of stable. */
async function startRollout(): Promise<void> {
  await vendor.build('1.1.0', ['gossip', 'crdt']);
  expect(await run('publish', '--channel', 'beta')).toMatchObject(OK);
  expect(await run('channel', 'set', 'stable', '2', '--percent', '10')).toMatchObject(OK);
}

/** Finishes a ceremony after `step`, and returns the index that a host accepts which has seen that step. */
async function finishAfter(...step: string[]) {
  expect(await run(...step)).toMatchObject(OK);
  const store = memoryMetadataStore();
  await (await vendor.client({ store })).releases?.('core');
  const numbered = [...tree()].filter(([name]) => /^tuf\/metadata\/\d/.test(name));
  await complete('targets-1', 'targets-2');
  expect([...tree()]).toEqual(expect.arrayContaining(numbered));
  return (await (await vendor.client({ store })).releases?.('core'))?.index ?? expect.unreachable();
}

test.each([
  [['set', 'stable', '2', '--percent', '50'], { release: 1, rollout: { release: 3, percent: 50, paused: false } }],
  [['pause', 'stable'], { release: 1, rollout: { release: 3, percent: 10, paused: true } }],
  [['abort', 'stable'], { release: 1, rollout: null }],
  [['set', 'stable', '2'], { release: 3, rollout: null }],
])('a recall keeps the rollout step %j that was made during its ceremony', async (step, stable) => {
  await startRollout();
  await start(...QUARANTINE);
  expect((await finishAfter('channel', ...step)).channels).toMatchObject({ stable, beta: { release: 3 } });
  expect(readHistory(vendor.workspace).releases.at(-1)?.packages).toMatchObject({
    '@hypersync/mechanism-gossip': '1.0.0',
    '@hypersync/mechanism-crdt': '1.1.0',
  });
});

test('the revocation of the package key keeps a pause that was made during its ceremony', async () => {
  await startRollout();
  await start('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  expect((await finishAfter('channel', 'pause', 'stable')).channels['stable']?.rollout).toMatchObject({ paused: true });
  expect(readKeys(vendor.workspace).at(-1)?.id).toBe('plugins-2');
});

test('a recall keeps a release that was published during its ceremony', async () => {
  await start(...YANK);
  await vendor.build('1.1.0', ['crdt']);
  expect((await finishAfter('publish')).channels).toMatchObject({ stable: { release: 2 } });
  expect((await vendor.client()).revocations.yanked).toMatchObject([{ level: 'warn' }]);
});

test('a ceremony that signs packages is stale after another release, which it leaves alone', async () => {
  await start('keys', 'rotate', '--role', 'plugins', '--revoke', 'plugins-1');
  await vendor.build('1.1.0', ['gossip']);
  expect(await run('publish')).toMatchObject(OK);
  const before = tree();
  for (const id of ['targets-1', 'targets-2']) await sign(id);
  expect(await finish()).toMatchObject(refused('HS-1742'));
  expect(tree()).toEqual(before);
});

test.each([[['--channel', 'beta']], [['--release', '2']]])(
  'holders sign a bundle of the release that %j names',
  async (flags) => {
    await startRollout();
    await start(...BUNDLE(), ...flags);
    expect((await sign('targets-1')).stderr).toContain('package: @hypersync/mechanism-gossip@1.1.0');
    await sign('targets-2');
    expect((await finish()).stdout).toContain('CORE release 2');
  },
);

test('a holder refuses content that the signed digests do not cover, another vendor and an unneeded key', async () => {
  await start(...YANK);
  const firstRoot = sha256Hex(readFileSync(join(vendor.workspace.paths.tree, 'tuf/metadata/1.root.json')));
  expect(await sign('targets-1', '--first-root', firstRoot)).toMatchObject(OK);
  expect(await sign('targets-1', '--first-root', '0'.repeat(64))).toMatchObject(refused('HS-1741'));
  expect(await sign('root-1')).toMatchObject(refused('needs no signature'));
  edit((text) => text.replace('slow', 'fine'));
  expect(await sign('targets-2')).toMatchObject(refused('does not match its digest'));
});

test('an altered proposal is shown as altered, and its signatures do not count', async () => {
  await start(...YANK);
  edit((text) => text.replace(/("proposed".*?expires\\":\\")2030/s, '$12099'));
  expect((await sign('targets-1')).stderr).toContain('+ targets/expires: "2099');
  await sign('targets-2');
  expect(await finish()).toMatchObject(refused('0 of 2'));
});

test('a holder must confirm, at a terminal or with --yes', async () => {
  await start(...YANK);
  const unsigned = readFileSync(path('c.json'), 'utf8');
  const answer = (text: string, isTTY: boolean) => {
    const [stdin, sink] = [Object.assign(Readable.from([text]), { isTTY }), { write: () => {} }];
    return runPublisher([...signArgs('targets-1'), ...secret()], {
      clock: vendor.clock,
      stdin,
      stdout: sink,
      stderr: sink,
      env: {},
    });
  };
  expect([await answer('no\n', true), await answer('yes\n', false)]).toEqual([64, 64]);
  expect(readFileSync(path('c.json'), 'utf8')).toBe(unsigned);
  expect(await answer('yes\n', true)).toBe(0);
  expect(readFileSync(path('c.json'), 'utf8')).not.toBe(unsigned);
});

test('start refuses a command that it cannot defer or that needs no offline key', async () => {
  expect(await start('license', 'issue')).toMatchObject(refused('can run'));
  expect(await start('publish', '-w', 'other')).toMatchObject(refused('before the --'));
  expect(await start('publish')).toMatchObject(refused('needs no signature'));
  expect(await start('yank')).toMatchObject({ code: 64 });
});

test('the holders see the new address of a registry, which the workspace takes only after the ceremony', async () => {
  const move = ['registry', 'move', 'https://new.example'];
  const facts = (): string => readFileSync(join(vendor.workspace.directory, 'vendor.json'), 'utf8');
  expect(await run(...move)).toMatchObject(refused('keys ceremony start'));
  expect(await start(...move)).toMatchObject(OK);
  expect((await sign('targets-1')).stderr).toMatch(/registry-address\.json.*new\.example/);
  expect(facts()).not.toContain('new.example');
  await complete('targets-2');
  expect(await run(...move)).toMatchObject(OK);
  expect(facts()).toContain('"https://new.example"');
});
