// @module-tag slow
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { codes, LIMITS, sha256Hex, toUtf8 } from '@hypersync/base';
import { connect, type PersonalData } from '@hypersync/client';
import { Policy } from '@hypersync/compliance/access';
import { encodeEntries, encryptBackup, type PersonalDataService } from '@hypersync/compliance/personal-data';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import type { NodeServices } from '@hypersync/server';
import { openPersonalData } from '@hypersync/server/personal-data';
import { startRunning } from '../../../runtime/api/test/running.ts';
import { serveNode } from '../../src/library/host.ts';
import { program, programWith } from '../program.ts';
import { quickScrypt } from './quick-scrypt.ts';

const manual = readFileSync(new URL('../../../docs/applications/personal-data-access.md', import.meta.url), 'utf8');
const POLICY = /```yaml\n(version: 1.*?)```/s.exec(manual)![1]!;
const SHARING = `${POLICY}  - { name: shared, effect: allow, tenants: ["*"], actions: ["personal-data:*"], owners: [_shared] }\n`;
const NAMES = ['acme-shop', 'acme-mailer', 'globex-shop', 'support', 'ops'] as const;
const FORBIDDEN = { code: codes.clientForbidden };

const folder = mkdtempSync(join(tmpdir(), 'hypersync rights '));
const opened = new AsyncDisposableStack();
let services: NodeServices;
let service: PersonalDataService;
let as: Record<(typeof NAMES)[number], PersonalData>;

beforeAll(quickScrypt);
beforeAll(async () => {
  const { host, nodes } = opened.use(await startRunning({ nodes: 1 }));
  service = await openPersonalData(nodes[0]!, { directory: join(folder, 'keys') });
  opened.defer(() => service.close());
  await service.maintain();
  const tokens = NAMES.map((name) => ({ name, role: 'admin', sha256: sha256Hex(toUtf8(name)) }) as const);
  const listeners = { clientAddress: '127.0.0.1:0', apiAddress: '127.0.0.1:0', credentials: null };
  const security = { tokens, policy: POLICY, auditDir: join(folder, 'audit'), personalData: service };
  services = await serveNode(nodes[0]!, { host, ...listeners, ...security });
  opened.defer(() => services.close());
  const clients = NAMES.map((token) => connect({ addresses: [services.clientAddress!], insecure: true, token }));
  opened.defer(() => clients.forEach((client) => void client.close()));
  as = Object.fromEntries(NAMES.map((name, i) => [name, clients[i]!.personalData])) as typeof as;
});
afterAll(async () => {
  await opened.disposeAsync();
  rmSync(folder, { recursive: true });
});

const addressOf = (subject: string, purpose = 'billing') => ({ subject, purpose, name: 'street' });
const textOf = async (found: ReturnType<PersonalData['get']>) => (await found)?.value.text();

function rest(token: string, action: string, body: object): Promise<Response> {
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/json' };
  return fetch(`${services.apiUrl}/v1/personal-data/${action}`, {
    method: 'POST',
    headers,
    body: JSON.stringify(body),
  });
}

it('keeps the subjects of tenants apart, and lets an administrator act for one', async () => {
  const address = addressOf('same-id');
  const ofAcme = { ...address, tenant: 'acme' };
  await as['acme-shop'].put(address, 'Quay 12');
  expect(await as['globex-shop'].export({ subject: 'same-id' })).toEqual({ values: [], missingValues: 0 });
  expect(await as['globex-shop'].erase({ subject: 'same-id' })).toMatchObject({ keyIds: [] });
  await expect(as['globex-shop'].get(ofAcme)).rejects.toMatchObject(FORBIDDEN);
  expect((await rest('globex-shop', 'erase', { subject: 'same-id', tenant: 'acme' })).status).toBe(403);
  expect(await textOf(as.ops.get(address))).toBe('Quay 12');

  await as['globex-shop'].put(address, 'Pier 3');
  await expect(as.ops.erase({ subject: 'same-id' })).rejects.toThrow('Several tenants');
  expect(await textOf(as.support.get(ofAcme))).toBe('Quay 12');
  await expect(as.support.get({ ...address, tenant: 'globex' })).rejects.toMatchObject(FORBIDDEN);
  expect((await as.ops.erase({ subject: 'same-id', tenant: 'acme' })).keyIds).toHaveLength(1);
  expect(await as['acme-shop'].get(address)).toBeUndefined();
  expect(await (await rest('globex-shop', 'get', address)).json()).toMatchObject({ value: 'Pier 3' });
});

function run(token: string, ...words: string[]) {
  writeFileSync(join(folder, 'token'), token);
  return programWith(
    { cwd: folder },
    null,
    'personal-data',
    ...words,
    '--api',
    services.apiUrl!,
    '--token-file',
    'token',
  );
}

it.each([
  'put tom billing street x',
  'get tom billing street',
  'delete tom billing street',
  'list tom',
  'export tom',
  'retention tom 1s',
  'erase tom --yes',
])('passes --tenant on in %s', async (line) => {
  expect((await run('globex-shop', ...line.split(' '), '--tenant', 'acme')).err).toContain('other tenants');
  expect((await run('ops', ...line.split(' '), '--tenant', '')).err).toContain('HS-2661');
});

it('never widens a request, and says what it was limited to', async () => {
  await as['acme-shop'].put(addressOf('tom'), 'kept');
  for (const line of ['erase tom --yes', 'retention tom 1s', 'list tom']) {
    const outputOf = (...flags: string[]) => run('ops', ...line.split(' '), ...flags);
    expect((await outputOf('--tenant', 'globex')).out).toContain('subject in the data of the tenant "globex".');
    expect((await outputOf('--tenant', '_shared')).out).toContain('subject in the shared data.');
    expect((await outputOf('--purpose', 'biling')).out).toContain('subject for the purpose "biling".');
    expect((await outputOf('--purpose', '')).err).toContain('HS-2661');
  }
  const invalid = { code: 'HS-2661' };
  const empty = [null, '', ['billing'], 0].flatMap((bad) => [{ purpose: bad }, { tenant: bad }]);
  for (const bad of [{ purposes: ['news'] }, ...empty]) {
    const selector = { subject: 'tom', ...bad } as never;
    expect((await rest('ops', 'erase', selector)).status).toBe(400);
    await expect(as.ops.erase(selector)).rejects.toMatchObject(invalid);
    await expect(as.ops.export(selector)).rejects.toMatchObject(invalid);
    await expect(as.ops.setRetention(selector, 1)).rejects.toMatchObject(invalid);
    await expect(as.ops.delete({ ...addressOf('tom'), ...bad } as never)).rejects.toMatchObject(invalid);
    await expect(service.data.erase(selector)).rejects.toMatchObject(invalid);
  }
  for (const data of [as.ops, service.data])
    await expect(data.erase({ subject: 'tom', purpose: undefined })).rejects.toMatchObject(invalid);
  await expect(as.ops.setRetention({ subject: 'nobody' }, 1)).rejects.toMatchObject({ code: 'HS-2665' });
  expect((await rest('ops', 'retention', { subject: 'nobody', retainSeconds: 1 })).status).toBe(404);
  await expect(as.ops.erase(addressOf('tom'))).rejects.toMatchObject(invalid);
  await expect(as.ops.erase({ subject: 'tom' }, { purpose: 'news' } as never)).rejects.toMatchObject(invalid);
  await expect(as.ops.put(addressOf('tom'), '', { retain: 1 } as never)).rejects.toMatchObject(invalid);
  await expect(as.ops.setRetention({ subject: 'tom' }, undefined as never)).rejects.toMatchObject(invalid);
  expect(await textOf(as.ops.get(addressOf('tom')))).toBe('kept');
});

it('applies the erasures of a key backup that it renews, or refuses without the right', async () => {
  await as.ops.put(addressOf('erin'), 'erased elsewhere');
  const [id = ''] = await new Promise<readonly string[]>((resolve) => {
    void service.data.get(addressOf('erin'), async (keyIds) => resolve(keyIds));
  });
  async function* buckets() {
    for (let bucket = 0; bucket < 256; bucket++)
      yield encodeEntries(bucket === parseInt(id.slice(0, 2), 16) ? [{ state: 'destroyed', id }] : []);
  }
  const head = { id: '5f0c9a1be2d47a63', takenAt: '2020-01-01T00:00:00.000Z', expiresAt: '2020-02-01T00:00:00.000Z' };
  const bytes = await buffer(encryptBackup(head, 'a long passphrase', buckets()));
  writeFileSync(join(folder, 'keys.backup'), bytes);
  writeFileSync(join(folder, 'passphrase'), 'a long passphrase');
  const renew = () => run('ops', 'keys', 'save', 'keys.backup', '--passphrase-file', 'passphrase');
  onTestFinished(() => services.changePolicy(POLICY));
  await services.changePolicy(`${POLICY}  - { name: no-restore, effect: deny, actions: ["data-keys:restore"] }\n`);
  expect((await renew()).err).toMatch(/HS-2668.*had missed.*keys restore/s);
  expect(readFileSync(join(folder, 'keys.backup'))).toEqual(bytes);
  await services.changePolicy(POLICY);
  expect(await renew()).toMatchObject({
    out: expect.stringContaining('It holds no destroyed key'),
    err: expect.stringContaining('has now applied it'),
  });
  expect(await as.ops.get(addressOf('erin'))).toBeUndefined();
});

it("shows the cluster's key backups to no tenant", async () => {
  const times = { takenAt: '2020-01-01T00:00:00.000Z', expiresAt: '2020-02-01T00:00:00.000Z' };
  const id = '00000000000000aa';
  await service.backups.register({ id, location: 'vault:/keys', ...times, destroyedKeys: 0 });
  onTestFinished(() => services.changePolicy(POLICY));
  await services.changePolicy(`${POLICY}  - { name: status, effect: allow, actions: ["cluster:read"] }\n`);
  await as['acme-shop'].put(addressOf('backed-up'), 'x');
  expect(await as['acme-shop'].erase({ subject: 'backed-up' })).toMatchObject({ outdatedBackups: [] });
  expect((await as.ops.erase({ subject: 'backed-up', tenant: 'acme' })).outdatedBackups).toContain(id);
  for (const words of [['erase', 'backed-up', '--yes'], ['status']]) {
    const asTenant = await run('acme-shop', ...words, '--output', 'json');
    expect(asTenant).toMatchObject({
      code: words[0] === 'erase' ? 66 : 0,
      out: expect.not.stringMatching(/vault|00aa/),
    });
    expect((await run('ops', ...words)).out).toContain('vault:/keys');
  }
});

it('refuses a tenant that the policy does not have, unless the subject has data of it', async () => {
  await as['acme-shop'].put(addressOf('typo'), 'of acme');
  await service.data.put({ ...addressOf('typo', 'old'), tenant: '_shared', value: toUtf8('shared') });
  for (const line of ['erase typo --yes', 'export typo', 'retention typo 1s', 'put typo billing street x'])
    expect((await run('ops', ...line.split(' '), '--tenant', 'acmee')).err).toMatch(/HS-2661.*no tenant "acmee"/s);
  expect((await as.ops.export({ subject: 'typo' })).values).toHaveLength(2);
  await service.data.put({ ...addressOf('left'), tenant: 'former', value: toUtf8('x') });
  expect((await as.ops.erase({ subject: 'left', tenant: 'former' })).keyIds).toHaveLength(1);
  expect((await run('ops', 'erase', 'left', '--yes', '--tenant', 'globex')).out).toMatch(/^Nothing was erased\./);
});

it('limits rights by purpose', async () => {
  for (const purpose of ['billing', 'newsletter']) await as['acme-shop'].put(addressOf('limited', purpose), purpose);
  const mailer = as['acme-mailer'];
  expect(await textOf(mailer.get(addressOf('limited', 'newsletter')))).toBe('newsletter');
  await expect(mailer.get(addressOf('limited'))).rejects.toMatchObject(FORBIDDEN);
  await expect(mailer.export({ subject: 'limited' })).rejects.toMatchObject(FORBIDDEN);
  await expect(mailer.put(addressOf('limited', 'newsletter'), '')).rejects.toMatchObject(FORBIDDEN);
  expect((await rest('acme-mailer', 'list', { subject: 'limited' })).status).toBe(403);
  expect((await rest('acme-mailer', 'list', { subject: 'limited', purpose: 'newsletter' })).status).toBe(200);
});

it('gives data without a tenant to tenants only by a rule that names it, and does not share what they write', async () => {
  const [address, other] = [addressOf('old'), addressOf('old', 'support')];
  const { expiresAt } = await service.data.put({ ...address, value: toUtf8('old'), retainSeconds: 1000 });
  await service.data.put({ ...other, value: toUtf8('old') });
  expect(await as['acme-shop'].get(address)).toBeUndefined();
  expect(await as.ops.get({ ...address, tenant: 'acme' })).toBeUndefined();
  await expect(as['acme-shop'].get({ ...address, tenant: '_shared' })).rejects.toMatchObject(FORBIDDEN);
  onTestFinished(() => services.changePolicy(POLICY));
  await services.changePolicy(SHARING);
  expect(await textOf(as['acme-shop'].get(address))).toBe('old');
  expect(await as['acme-shop'].put(address, 'new')).toMatchObject({ expiresAt });
  expect([await textOf(as.ops.get(address)), await textOf(as['globex-shop'].get(address))]).toEqual(['new', undefined]);
  await services.changePolicy(POLICY);
  expect(await as['acme-shop'].get(other)).toBeUndefined();
  await as['acme-shop'].erase({ subject: 'old' });
  expect(await textOf(as.ops.get(other))).toBe('old');
});

it('gives the data keys only to a client that may read all personal data', async () => {
  onTestFinished(() => services.changePolicy(POLICY));
  await services.changePolicy(`${POLICY}  - { name: keys, effect: allow, actions: ["data-keys:*"] }\n`);
  const answers = await Promise.all(NAMES.map((name) => rest(name, 'keys/read', { from: 0 })));
  expect(answers.map(({ status }) => status)).toEqual([403, 403, 403, 403, 200]);
});

function auditText(): string {
  const files = readdirSync(join(folder, 'audit')).filter((name) => name.endsWith('.ndjson'));
  return files.map((name) => readFileSync(join(folder, 'audit', name), 'utf8')).join('');
}

function auditEntriesWith(text: string): unknown[] {
  const lines = auditText().split('\n');
  return lines.filter((line) => line.includes(text)).map((line) => JSON.parse(line));
}

it('audits every operation with its client, purpose and key, and without the subject, name or value', async () => {
  const address = addressOf('secret-subject', 'audited');
  const shop = as['acme-shop'];
  const selector = { subject: address.subject, purpose: address.purpose };
  await shop.put(address, 'secret-value');
  await shop.get(address);
  await rest('acme-shop', 'get', address);
  expect((await shop.list({ subject: address.subject })).values).toMatchObject([{ name: 'street', bytes: 12 }]);
  await shop.export(selector);
  expect(await shop.setRetention(selector, 60)).toMatchObject([{ expiresAt: expect.any(Number) }]);
  expect(await shop.delete(address)).toBe(true);
  const { keyIds } = await shop.erase(selector);
  expect(auditText()).not.toMatch(/secret-|street/);
  const entries = auditEntriesWith('"audited"');
  const operations = ['put', 'get', 'get', 'list', 'export', 'retention', 'delete', 'erase'];
  expect(entries.slice(0, operations.length)).toMatchObject(
    operations.map((operation) => ({ by: 'acme-shop', facts: { operation, tenant: 'acme', keyIds } })),
  );
});

it('audits whose data a request reached, also if it named no tenant', async () => {
  await as['globex-shop'].put(addressOf('of-globex', 'whose'), 'x');
  await service.data.put({ ...addressOf('of-globex', 'whose'), name: 'old', tenant: '_shared', value: toUtf8('x') });
  await service.data.put({ ...addressOf('of-none', 'whose'), value: toUtf8('x') });
  await service.data.put({ ...addressOf('of-former', 'whose'), tenant: 'former', value: toUtf8('x') });
  const former = `sha256:${sha256Hex(toUtf8('former')).slice(0, 12)}`;
  const owners = { 'of-globex': 'globex', 'of-none': '_shared', 'of-former': former, absent: null };
  for (const [subject, tenant] of Object.entries(owners)) {
    const selector = { subject, purpose: 'whose' };
    await as.ops.get(addressOf(subject, 'whose'));
    await rest('ops', 'export', selector);
    await as.ops.erase(selector);
    const events = ['read', 'exported', 'erasure-asked', 'erased'];
    const expected = events.map((event) => ({ event: `personal-data.${event}`, facts: { tenant } }));
    await expect.poll(() => auditEntriesWith('"whose"').slice(-events.length)).toMatchObject(expected);
  }
});

it('exports more than one page, and refuses bad input before it is sent', async () => {
  const value = new Uint8Array(LIMITS.personalValueBytes);
  for (const name of 'abcde') await as.ops.put({ ...addressOf('large'), name }, value);
  expect((await as.ops.export({ subject: 'large' })).values).toHaveLength(5);
  for (const bad of [{ subject: '\ud800' }, { tenant: 'No Such' }, { purpose: '' }])
    await expect(as.ops.get({ ...addressOf('x'), ...bad })).rejects.toMatchObject({ code: 'HS-2661' });
});

it.each([
  ['acme-mailer personal-data:read --purpose newsletter', 'the rule "mailer" allows it'],
  ['acme-mailer personal-data:read', 'no rule allows all of it'],
  ['acme-shop personal-data:erase --tenant globex', 'cannot reach the personal data of other tenants'],
  ['acme-shop personal-data:read --tenant _shared', 'no rule allows all of it'],
])('explains %s', async (line, reason) => {
  const policy = join(folder, 'policy.yaml');
  writeFileSync(policy, POLICY);
  expect((await program(null, 'access', 'explain', ...line.split(' '), '--policy', policy)).out).toContain(reason);
});

it.each([
  ['actions: ["*"], purposes: [billing]', 'is not limited to personal data'],
  ['actions: ["personal-data:*"], owners: [acne]', 'unknown tenant "acne"'],
])('refuses a rule with %s', async (fields, message) => {
  await expect(Policy.parse(`${POLICY}  - { name: bad, effect: deny, ${fields} }`, 'policy')).rejects.toThrow(message);
});
