import {
  existsSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { Place } from '@hypersync/enrollment';
import { loadCatalog } from '@hypersync/manifest';
import { expect, it, onTestFinished } from 'vitest';
import { FolderDestination } from '../../src/commands/backups/folder.ts';
import { HostNode } from '../../src/commands/hosts/host-node.ts';
import { readConsensus } from '../../src/commands/hosts/settings/configuration-file.ts';
import { applySettings, captureSettings, multisigKeyOf } from '../../src/commands/hosts/settings/index.ts';
import { writeMemberKeys } from '../../src/commands/hosts/settings/keys.ts';
import type { Context } from '../../src/context.ts';

const catalog = loadCatalog();
const context = { environment: { env: {}, cwd: '/', catalog: () => catalog } } as Context;
const TOKENS = `read app ${'a'.repeat(64)}\n`;
const BUCKET = {
  kind: 'bucket',
  location: 's3://backups/shop',
  endpoint: 'https://s3.example',
  region: 'eu-1',
  credentials: { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'hush' },
};

/** Returns a node as a join has configured it, in a temporary folder. `edits` continues its section `security`. */
function hostOf(name: string, address: string, edits = ''): HostNode {
  // The usual temporary directory may be in /dev/shm, where the backup service cannot write.
  const root = mkdtempSync(join(realpathSync('/tmp'), 'host-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const folder = join(root, name);
  mkdirSync(folder);
  const node = Object.assign(new HostNode(name), { folder, configuration: join(folder, 'node.yaml') });
  Object.defineProperty(node, 'enrollment', { value: { address } });
  const members: Place['members'] = [{ id: name, address, publicKey: 'a'.repeat(64) }];
  node.configure({ mechanism: 'raft', members, joins: true, certificate: '', authorities: '' } as Place);
  node.write('api.tokens', '');
  node.write('node.yaml', node.read('node.yaml') + edits);
  return node;
}

const schedule = (node: HostNode, target: object): void =>
  node.write('backups.json', JSON.stringify({ target, intervalSeconds: 3600, keep: 3 }));
const scheduleOf = (node: HostNode): unknown => JSON.parse(node.read('backups.json'));

function editedHost(): HostNode {
  const node = hostOf(
    'a',
    'old.example:7000',
    `    access_policy_file: rules.yaml
  log_level: debug
  etcd_address: old.example:2379
  audit: { retention_days: 30, checkpoint_key_file: audit.key, checkpoint_dir: /mnt/audit }
  multi_signatures: { key_file: ml-dsa.key, members_file: members.txt }
`,
  );
  node.write('rules.yaml', 'version: 1\nunlisted: deny\nprincipals:\n  a: { roles: [admin] }\n');
  node.write('api.tokens', TOKENS);
  node.write('../updater.env', 'export HYPERSYNC_RECALL_INTERVAL=60\nNODE_OPTIONS=hush\n');
  writeMemberKeys(node, '');
  schedule(node, BUCKET);
  return node;
}

it('gives a replacement the settings of the old host, with its own address and keys', async () => {
  const [old, fresh] = [editedHost(), hostOf('a', 'new.example:7001')];
  const saved = captureSettings(context, old);
  expect(captureSettings(context, old)).toEqual(saved);
  expect(saved.settings).not.toMatch(/hush|PRIVATE/);

  expect(await applySettings(context, fresh, saved, 'replacement')).toEqual([
    expect.stringContaining('audit.checkpoint_dir: /mnt/audit'),
    expect.stringContaining('NODE_OPTIONS in updater.env'),
  ]);
  expect(readConsensus(fresh)).toMatchObject({
    bind_address: '[::]:7001',
    log_level: 'debug',
    etcd_address: 'new.example:2379',
    audit: { retention_days: 30, checkpoint_dir: fresh.checkpointDir },
    security: { access_policy_file: 'policy.yaml', key_file: 'node.key' },
  });
  expect([fresh.read('api.tokens'), fresh.read('../updater.env')]).toEqual([TOKENS, 'HYPERSYNC_RECALL_INTERVAL=60\n']);
  expect(scheduleOf(fresh)).toMatchObject({ target: BUCKET, intervalSeconds: 3600, keep: 3 });
  expect(multisigKeyOf(fresh)).not.toBe(multisigKeyOf(old));
  expect(fresh.read('members.txt')).toMatch(/^a \S+\n$/);

  const first = captureSettings(context, fresh);
  await applySettings(context, fresh, saved, 'replacement');
  expect(captureSettings(context, fresh)).toEqual(first);
});

it.each([
  ['keeps a bucket that is reached with an identity', true, 'bucket'],
  ['does not take lost keys for an identity', false, 'folder'],
])('a replacement %s', async (_, hasSecrets, kind) => {
  const [old, fresh] = [hostOf('a', 'old.example:7000'), hostOf('a', 'new.example:7000')];
  schedule(old, { ...BUCKET, endpoint: 'https://s3.eu-west-1.amazonaws.com', credentials: {} });
  const saved = captureSettings(context, old);
  await applySettings(context, fresh, hasSecrets ? saved : { ...saved, secrets: null }, 'replacement');
  expect(scheduleOf(fresh)).toMatchObject({ target: { kind } });
});

it('a replacement takes over the key backup, whose passphrase is among the secrets', async () => {
  const [old, fresh] = [hostOf('a', 'old.example:7000'), hostOf('a', 'new.example:7000')];
  const keysTo = join(old.folder, '../keys');
  await new FolderDestination(keysTo, false).prepare();
  old.write('passphrase', 'hush, a long passphrase\n');
  const settings = { target: BUCKET, intervalSeconds: 3600, keep: 3, passphraseFile: old.path('passphrase'), keysTo };
  old.write('backups.json', JSON.stringify(settings));
  const saved = captureSettings(context, old);
  expect(saved.settings).not.toContain('hush');
  expect(await applySettings(context, fresh, { ...saved, secrets: null }, 'replacement')).toContainEqual(
    expect.stringContaining(`--passphrase-file FILE --keys-to ${keysTo}`),
  );

  expect(await applySettings(context, fresh, saved, 'replacement')).toEqual([]);
  const passphraseFile = fresh.path('key-backup.passphrase');
  expect(scheduleOf(fresh)).toMatchObject({ ...settings, passphraseFile });
  expect(fresh.read('key-backup.passphrase')).toBe(old.read('passphrase'));
  expect(statSync(passphraseFile).mode & 0o777).toBe(0o600);
});

it('gives a newcomer only the set-up of multi-signatures', async () => {
  const fresh = hostOf('b', 'new.example:7000');
  expect(multisigKeyOf(fresh)).toBeNull();
  expect(await applySettings(context, fresh, captureSettings(context, editedHost()), 'newcomer')).toEqual([]);
  expect(fresh.read('members.txt')).toMatch(/^a \S+\nb \S+\n$/);
  expect([readConsensus(fresh)['log_level'], fresh.read('api.tokens')]).toEqual([undefined, '']);
});

it('leaves out paths, variables and invalid values that a copy holds', async () => {
  const fresh = hostOf('a', 'new.example:7000');
  const before = readConsensus(fresh);
  const saved = JSON.parse(captureSettings(context, fresh).settings);
  Object.assign(saved.node.consensus, {
    data_dir: '/x',
    log_level: 'loud',
    'a\nb': 1,
    client_address: '?',
    security: { ca_file: '/x', tls_enabled: false },
  });
  saved.node.tokens = 'nonsense';
  saved.services.limits = ['NODE_OPTIONS=1', 'HYPERSYNC_WAIT=1\nNODE_OPTIONS=1'];
  saved.backups = { to: BUCKET.location, endpoint: BUCKET.endpoint, intervalSeconds: null, keep: 2 };
  const credentials = { AWS_ACCESS_KEY_ID_FILE: fresh.configuration, AWS_SECRET_ACCESS_KEY: 'x' };
  const copy = { settings: JSON.stringify(saved), secrets: JSON.stringify({ ...BUCKET, credentials }) };

  expect(await applySettings(context, fresh, copy, 'replacement')).toHaveLength(5);
  expect([readConsensus(fresh), fresh.read('api.tokens')]).toEqual([before, '']);
  expect(existsSync(fresh.path('../updater.env'))).toBe(false);
  expect(scheduleOf(fresh)).toMatchObject({ target: { kind: 'folder' }, keep: 2 });
});

it.each([
  ['/', true],
  ['/missing/volume', false],
])('prepares a backup folder of the mount %s: %s', async (mount, isPrepared) => {
  const fresh = hostOf('a', 'new.example:7000');
  const to = fresh.path('volume');
  const saved = {
    ...JSON.parse(captureSettings(context, fresh).settings),
    backups: { to, mount, intervalSeconds: 600, keep: 2 },
  };
  const notes = await applySettings(context, fresh, { settings: JSON.stringify(saved), secrets: null }, 'replacement');
  expect([existsSync(to), notes.length === 0]).toEqual([isPrepared, isPrepared]);
  expect(scheduleOf(fresh)).toMatchObject({ target: { location: to } });
});

it.each<[string, (path: string) => void]>([
  ['is missing', () => {}],
  ['is too large', (path) => writeFileSync(path, 'hush\n'.repeat(50_000))],
  ['the node may not read', (path) => writeFileSync(path, 'hush', { mode: 0o600 })],
  [
    "is another user's link",
    (path) => {
      writeFileSync(`${path}.target`, 'hush');
      symlinkSync(`${path}.target`, path);
      if (process.geteuid!() === 0) lchownSync(path, 1, 1);
    },
  ],
])('records a gap for a file that %s', (_, create) => {
  const old = hostOf('a', 'old.example:7000', '    access_policy_file: rules.yaml\n');
  create(old.path('rules.yaml'));
  const { settings } = captureSettings(context, old);
  expect(settings).toContain('access_policy_file could not be copied');
  expect(settings).not.toContain('hush');
});
