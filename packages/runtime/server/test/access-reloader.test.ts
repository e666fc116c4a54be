import { mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { sha256Hex, systemRandom, toUtf8 } from '@hypersync/base';
import { loadCatalog } from '@hypersync/manifest';
import { issueCertificates, type ClientToken } from '@hypersync/network';
import { createAuthority } from '@hypersync/network/issuing';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { AccessReloader } from '../src/standalone/access-reloader.ts';
import { readNodeConfiguration } from '@hypersync/settings';

const DAY_MS = 86_400_000;
const { authority } = issueCertificates({ nodes: [] });
const tokenLine = (name: string): string => `write ${name} ${sha256Hex(toUtf8(name))}\n`;
const BOTH = tokenLine('shop') + tokenLine('eye');

function issue(id = 'n1', at = Date.now()): Record<string, string> {
  const { nodes } = issueCertificates({ nodes: [{ id, hosts: [] }], authority, days: 100, clock: { now: () => at } });
  return { 'tls.crt': nodes.get(id)!.certificate, 'tls.key': nodes.get(id)!.key };
}

let folder = '';
let files: Record<string, string> = {};

/** Updates the files as the kubelet does: it writes a new directory and renames a symlink over `..data`. */
function updateSecret(changes: Readonly<Record<string, string>>): void {
  files = { ...files, ...changes };
  const version = mkdtempSync(join(folder, '..version'));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(version, name), text);
  symlinkSync(version, join(folder, '..data_tmp'));
  renameSync(join(folder, '..data_tmp'), join(folder, '..data'));
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'hypersync secret '));
  updateSecret({ ...issue(), 'ca.crt': authority.certificate, tokens: BOTH });
  for (const name of Object.keys(files)) symlinkSync(join('..data', name), join(folder, name));
});
afterEach(() => rmSync(folder, { recursive: true }));

function start() {
  const consensus = {
    node_id: 'n1',
    bind_address: '127.0.0.1:7001',
    api_address: '127.0.0.1:8001',
    peers: ['n2', 'n3'].map((id) => ({ id, address: `${id}.example:7001` })),
    protocol: { type: 'raft' },
    security: { cert_file: 'tls.crt', key_file: 'tls.key', ca_file: 'ca.crt', api_tokens_file: 'tokens' },
  };
  const { mechanisms, rules } = loadCatalog();
  const file = { path: join(folder, 'node.yaml'), bytes: toUtf8(JSON.stringify({ consensus })) };
  const offer = { mechanisms: new Map(mechanisms.map(({ id, defaults }) => [id, defaults])), rules };
  const configuration = readNodeConfiguration({ file, environment: {}, flags: {}, cwd: folder }, offer);
  const lines: string[] = [];
  const write = (facts: object, text: string): void => void lines.push(`${(facts as { event: string }).event} ${text}`);
  const clock = { ahead: 0, now: () => Date.now() + clock.ahead };
  const log = { info: write, warn: write, error: write };
  const access = new AccessReloader(configuration, { log, audit: { note: () => {} }, clock });
  const api = { reload: vi.fn(), changeTokens: vi.fn() };
  access.attach({ api });
  vi.clearAllMocks();
  const settle = async (): Promise<void> => {
    await Promise.all([access.poll(), access.poll(), access.poll()]);
  };
  return { access, api, lines, clock, settle };
}

it('applies a renewed certificate once, and leaves event streams open', async () => {
  const { api, lines, settle } = start();
  await settle();
  updateSecret(issue());
  await settle();
  expect(api.reload.mock.calls).toEqual([[expect.objectContaining({ certificate: files['tls.crt'] })]]);
  expect(api.changeTokens).not.toHaveBeenCalled();
  expect(lines).toEqual([expect.stringMatching(/^access.read/)]);
});

it.each<[string, () => Record<string, string>]>([
  ['tls.key does not match', () => ({ 'tls.crt': issue()['tls.crt']! })],
  ['tls.crt must identify node "n1"', () => issue('n2')],
  ['tls.crt expired', () => issue('n1', Date.now() - 200 * DAY_MS)],
  ['ca.crt contains no certificate', () => ({ 'ca.crt': '' })],
])('keeps the old certificate, withdraws a token, and logs once that %s', async (cause, corrupt) => {
  const { access, api, lines, settle } = start();
  const [good, before] = [files, access.credentials];
  updateSecret({ tokens: tokenLine('eye'), ...corrupt() });
  await settle();
  expect(lines).toEqual([expect.stringMatching(`^access.refused .*${cause}`)]);
  expect([api.reload.mock.calls, access.credentials]).toEqual([[], before]);
  expect(api.changeTokens.mock.calls).toMatchObject([[[{ name: 'eye' }]]]);
  updateSecret({ ...good, ...issue() });
  await settle();
  expect(access.credentials?.certificate).toBe(files['tls.crt']);
});

it('keeps the old tokens while their file is missing', async () => {
  const { access, lines, settle } = start();
  rmSync(join(folder, '..data/tokens'));
  await settle();
  expect(lines).toEqual([expect.stringMatching(/^access.refused .*tokens/)]);
  expect(access.tokens).toHaveLength(2);
});

it('ignores a token file that is being rewritten in place', async () => {
  const { access, api, settle } = start();
  writeFileSync(join(folder, 'tokens'), '');
  await access.poll();
  writeFileSync(join(folder, 'tokens'), tokenLine('eye'));
  await settle();
  expect(api.changeTokens.mock.calls).toEqual([[[expect.objectContaining({ name: 'eye' })]]]);
});

it('warns daily before the certificate expires, and still revokes tokens afterwards', async () => {
  const { access, lines, clock, settle } = start();
  for (const days of [89, 91, 91.5, 92.5, 101]) {
    clock.ahead = days * DAY_MS;
    await settle();
  }
  expect(lines).toEqual(
    ['expiring', 'expiring', 'expired'].map((event) => expect.stringMatching(`^certificate.${event} .*tls.crt expire`)),
  );
  updateSecret({ tokens: '' });
  await settle();
  expect(access.tokens).toEqual([]);
});

it('applies a certificate from a CA with a fast clock once it becomes valid', async () => {
  const { access, lines, clock, settle } = start();
  clock.ahead = -DAY_MS;
  updateSecret(issue());
  await settle();
  expect(lines).toEqual([expect.stringContaining('is not valid before')]);
  clock.ahead = 0;
  await settle();
  expect(access.credentials?.certificate).toBe(files['tls.crt']);
});

it('gives the current credentials to a listener that opens later', async () => {
  const { access } = start();
  updateSecret(issue());
  await access.reload();
  const node = { reload: vi.fn() };
  access.attach({ node });
  expect(node.reload).toHaveBeenCalledWith(expect.objectContaining({ certificate: files['tls.crt'] }));
});

it('reports a certificate that its issuer has not renewed after half of its lifetime', async () => {
  const authority = createAuthority('HyperSync issuer 1', Date.now(), systemRandom);
  const { certificate, key } = issueCertificates({ nodes: [{ id: 'n1', hosts: [] }], authority, days: 365 }).nodes.get(
    'n1',
  )!;
  updateSecret({ 'tls.crt': certificate, 'tls.key': key, 'ca.crt': authority.certificate });
  const { access, clock, settle } = start();
  const problemsAfter = async (days: number) => {
    clock.ahead = days * DAY_MS;
    await settle();
    return access.problems.map(({ kind, message }) => `${kind}: ${message}`);
  };
  expect(await problemsAfter(180)).toEqual([]);
  expect(await problemsAfter(185)).toEqual([expect.stringMatching(/^certificate-expiring: .*hypersync renew/)]);
});

it('reports the CA of an issuer half a year before it expires', async () => {
  const authority = createAuthority('HyperSync issuer 1', Date.now() - 3480 * DAY_MS, systemRandom);
  const { certificate, key } = issueCertificates({ nodes: [{ id: 'n1', hosts: [] }], authority }).nodes.get('n1')!;
  updateSecret({ 'tls.crt': certificate, 'tls.key': key, 'ca.crt': authority.certificate });
  const { access, settle } = start();
  await settle();
  expect(access.problems).toEqual([{ kind: 'certificate-expiring', message: expect.stringContaining('--new-ca') }]);
});

it("lets no line of the file override the cluster's revocations", async () => {
  const { access, api, settle } = start();
  access.check.setCluster({
    revoked: new Set([sha256Hex(toUtf8('eye'))]),
    members: new Map(),
    hasBeenMember: () => false,
  });
  updateSecret({ tokens: tokenLine('new') + tokenLine('eye') });
  await settle();
  const names = api.changeTokens.mock.calls.map(([tokens]) =>
    tokens.map(({ name, role }: ClientToken) => `${role} ${name}`),
  );
  expect(names).toEqual([
    ['write shop', 'none eye'],
    ['write new', 'none eye'],
  ]);
});

it.each([
  ['a removed line', `${tokenLine('eye')}oops\n`, ['write eye']],
  ['a revocation', `${BOTH}${tokenLine('shop').replace('write', 'none')}oops`, ['none shop', 'write eye', 'none shop']],
  [
    'a misspelled revocation',
    `${BOTH}${tokenLine('shop').replace('write', 'non')}`,
    ['none shop', 'write eye', 'none invalid'],
  ],
  ['no new token', `${BOTH}${tokenLine('new')}oops`, ['write shop', 'write eye']],
])('takes %s from an invalid token file', async (_, tokens, expected) => {
  const { access, lines, settle } = start();
  updateSecret({ tokens });
  await settle();
  expect(access.tokens!.map(({ role, name }) => `${role} ${name}`)).toEqual(expected);
  expect(lines).toEqual([expect.stringMatching(/^access.refused .*is not a valid token entry/)]);
});
