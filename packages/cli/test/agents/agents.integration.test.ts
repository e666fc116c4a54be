import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes } from '@hypersync/base';
import { issueCertificates } from '@hypersync/network';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { NatsServer, nkeys } from '../../../services/agents/test/nats-server.ts';
import { programWith } from '../program.ts';
import { SECRET, agents, failure, parsed } from './agents-command.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync-agents-'));
afterAll(() => rmSync(folder, { recursive: true }));

function file(name: string, content: string): string {
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

async function serverWith(settings: string): Promise<{ NATS_URL: string }> {
  const server = await NatsServer.start(settings);
  onTestFinished(() => server.kill());
  return { NATS_URL: server.url };
}
const EMPTY = { kind: 'agent-list', agents: [] };

describe('with a NATS server', () => {
  it('hosts, finds, addresses and removes agents', async () => {
    const env = { ...(await serverWith(`authorization { token: "${SECRET}" }`)), NATS_TOKEN: SECRET };
    const stop = new AbortController();
    const lines: unknown[] = [];
    const stdout = { write: (line: string) => lines.push(parsed(line)) };
    const argv = ['agents', 'listen', 'a', 'b', '--group', 'g', '--output', 'json'];
    const listening = programWith({ env, stdout, interrupted: stop.signal }, null, ...argv);
    await expect.poll(() => lines, { timeout: 20_000 }).toMatchObject([{ agents: ['a', 'b'] }]);
    expect(await agents(env, 'listen', 'c', 'a')).toMatchObject(failure(codes.agentIdTaken));
    expect(await agents(env, 'show', 'c')).toMatchObject(failure(codes.agentUnknown));
    expect(await agents(env, 'list', '--limit', '1')).toMatchObject({ agents: [{}], next: expect.any(String) });
    expect(await agents(env, 'send', 'a', 'one', '--from', 'me')).toMatchObject({ delivered: 1 });
    expect(await agents(env, 'publish', 'g', 'two')).toMatchObject({ delivered: 2 });
    expect(await agents(env, 'request', 'b', 'three')).toMatchObject({ payload: 'three' });
    expect(lines.slice(1)).toMatchObject([{ from: 'me' }, { group: 'g' }, { group: 'g' }, { type: 'request' }]);
    stop.abort();
    expect(await listening).toMatchObject({ code: 0 });
    expect(await agents(env, 'show', 'a')).toMatchObject({ presence: 'offline' });
    expect(await agents(env, 'remove', 'a')).toMatchObject({ kind: 'agent-removal' });
    const wrong = { ...env, NATS_TOKEN: `${SECRET}x` };
    expect(await agents(wrong, 'list')).toMatchObject(failure(codes.natsUnavailable));
    expect(await agents(wrong, 'list', '--token-file', file('token', `\uFEFF${SECRET}\r\n`))).toMatchObject(EMPTY);
    const downgraded = await agents(env, 'list', '--server', env.NATS_URL.replace('nats:', 'tls:'));
    expect(downgraded).toMatchObject(failure(codes.natsUnavailable));
  });

  it.each([
    ['127.0.0.1', EMPTY],
    ['localhost', failure(codes.natsUnavailable)],
  ])('uses a password and mutual TLS, and checks a certificate for %s', async (host, expected) => {
    const issued = issueCertificates({ nodes: [{ id: 'n', hosts: [host] }], clients: [{ name: 'app', role: 'read' }] });
    const [server, client] = [issued.nodes.get('n')!, issued.clients.get('app')!];
    const ca = file('ca', issued.authority.certificate);
    const tls = `cert_file: "${file('crt', server.certificate)}", key_file: "${file('key', server.key)}"`;
    const env = {
      ...(await serverWith(
        `tls { ${tls}, ca_file: "${ca}", verify: true, timeout: 20 }\nauthorization { user: app, password: "${SECRET}" }`,
      )),
      NATS_PASSWORD: SECRET,
      NATS_CERT: file('client-crt', client.certificate),
      NATS_KEY: file('client-key', client.key),
    };
    expect(await agents(env, 'list', '--user', 'app', '--ca', ca)).toMatchObject(expected);
    expect(await agents(env, 'list', '--user', 'app')).toMatchObject(failure(codes.natsUnavailable));
  });

  it('uses a creds file', async () => {
    const [operator, account, system, user] = [
      nkeys.createOperator(),
      nkeys.createAccount(),
      nkeys.createAccount(),
      nkeys.createUser(),
    ];
    const encode = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');
    const jwt = (issuer: typeof user, subject: typeof user, nats: object): string => {
      const claims = { iss: issuer.getPublicKey(), sub: subject.getPublicKey(), nats: { ...nats, version: 2 } };
      const signed = `${encode({ typ: 'JWT', alg: 'ed25519-nkey' })}.${encode(claims)}`;
      return `${signed}.${Buffer.from(issuer.sign(Buffer.from(signed))).toString('base64url')}`;
    };
    const unlimited = { subs: -1, data: -1, payload: -1 };
    const limits = { ...unlimited, conn: -1, imports: -1, exports: -1, disk_storage: -1, streams: -1 };
    const env = await serverWith(`
      operator: "${file('operator', jwt(operator, operator, { type: 'operator' }))}"
      system_account: ${system.getPublicKey()}
      resolver: MEMORY
      resolver_preload: {
        ${system.getPublicKey()}: "${jwt(operator, system, { type: 'account' })}"
        ${account.getPublicKey()}: "${jwt(operator, account, { type: 'account', limits })}"
      }`);
    const block = (name: string, text: string): string => `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`;
    const creds = [
      block('NATS USER JWT', jwt(account, user, { type: 'user', ...unlimited })),
      block('USER NKEY SEED', Buffer.from(user.getSeed()).toString()),
    ];
    expect(await agents(env, 'list', '--creds', file('creds', creds.join('\n')))).toMatchObject(EMPTY);
    expect(await agents(env, 'list')).toMatchObject(failure(codes.natsUnavailable));
  });
});
