// @module-tag slow
import { issueCertificates, type KeyPair, type Role } from '@hypersync/network';
import { fixedClock, LIMITS } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import { createHash, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { connect, type Socket } from 'node:net';
import { json } from 'node:stream/consumers';
import { beforeAll, describe, expect, it } from 'vitest';
import { Authenticator } from '../src/auth.ts';
import { openApi, parseTokens } from '../src/index.ts';
import { ask, catalog, hostWith, tokenFor } from './running.ts';

const tokens = (['read', 'write', 'admin'] as const).map(tokenFor);

describe('API access', () => {
  let host: Host;
  beforeAll(async () => void (host = await hostWith('raft')));

  it.each<[Role, string, string]>([
    ['read', 'GET', '/v1/tiers'],
    ['write', 'POST', '/v1/proposals'],
    ['admin', 'POST', '/v1/cluster/migration'],
    ['read', 'GET', '/v1/cluster/license'],
    ['admin', 'PUT', '/v1/cluster/license'],
    ['read', 'GET', '/v1/cluster/upgrade'],
    ['admin', 'POST', '/v1/cluster/upgrade/plan'],
    ['admin', 'POST', '/v1/cluster/upgrade'],
    ['admin', 'POST', '/v1/cluster/upgrade/abort'],
    ['read', 'GET', '/v1/cluster/upgrade/auto'],
    ['admin', 'POST', '/v1/cluster/upgrade/auto'],
  ])('requires the role %s or higher: %s %s', async (needed, method, path) => {
    const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens });
    const codeFor = async (token?: string): Promise<unknown> => {
      const body = method === 'GET' ? {} : { body: {} };
      return (await ask(api, path, { method, ...body, ...(token === undefined ? {} : { token }) })).body['code'];
    };
    const roles = ['read', 'write', 'admin'];
    for (const role of roles) {
      const refused = (await codeFor(`secret-${role}`)) === 'HS-2302';
      expect(refused, role).toBe(roles.indexOf(role) < roles.indexOf(needed));
    }
    expect([await codeFor(), await codeFor('secret-other')]).toEqual(['HS-2301', 'HS-2301']);
    await api.close();
  });

  it('closes a connection with too many pipelined requests', async () => {
    const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens });
    const answersTo = async (count: number): Promise<number> => {
      const get = (more = ''): string => `GET /livez HTTP/1.1\r\nhost: a\r\n${more}\r\n`;
      const socket = connect(Number(new URL(api.address).port), '127.0.0.1');
      let heard = '';
      socket.setEncoding('utf8').on('data', (text: string) => (heard += text));
      socket.on('error', () => {}).write(get().repeat(count - 1) + get('connection: close\r\n'));
      await new Promise((resolve) => socket.once('close', resolve));
      return heard.split('200 OK').length - 1;
    };
    expect(await answersTo(8)).toBe(8);
    expect(await answersTo(300)).toBeLessThanOrEqual(8);
    expect(api.refusals().get('HS-2305')?.count).toBe(1);
    await api.close();
  });

  it('rejects an unknown path without reading its body or asking for a token', async () => {
    const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens });
    const answer = await fetch(`${api.address}/nope`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: '{',
    });
    expect(await answer.json()).toMatchObject({ code: 'HS-2303' });
    await api.close();
  });

  it('stays reachable when unauthenticated connections fill the limit, and keeps authenticated ones', async () => {
    const api = await openApi({ host, catalog, node: null, listen: '127.0.0.1:0', tokens });
    const open = (): Socket => connect(Number(new URL(api.address).port), '127.0.0.1').on('error', () => {});
    const statusOn = (socket: Socket): Promise<string> =>
      new Promise((resolve) => {
        socket.write('HEAD /v1/tiers HTTP/1.1\r\nhost: a\r\nauthorization: Bearer secret-read\r\n\r\n');
        socket.once('data', (bytes) => resolve(String(bytes).slice(9, 12))).once('close', () => resolve('closed'));
      });
    const sockets = [open()];
    expect(await statusOn(sockets[0]!)).toBe('200');
    while (sockets.push(open()) < LIMITS.connections + 2) await once(sockets.at(-1)!, 'connect');
    expect(await statusOn(sockets.at(-1)!)).toBe('200');
    expect(sockets[0]!.destroyed || (await statusOn(sockets[0]!))).toBe('200');
    expect(api.refusals().get('HS-2208')).toMatchObject({ count: 2, last: 'too many connections' });
    for (const socket of sockets) socket.destroy();
    await api.close();
  });

  it('listens beyond loopback only with tokens and TLS', async () => {
    const open = (more: object) => openApi({ host, catalog, node: null, listen: '0.0.0.0:0', tokens: null, ...more });
    await expect(open({})).rejects.toMatchObject({ code: 'HS-2312' });
    await expect(open({ tokens })).rejects.toMatchObject({ code: 'HS-2312' });
  });

  it('uses TLS 1.3 and reloads its certificate without a restart', async () => {
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }] });
    const tls = nodes.get('n1')!;
    const api = await openApi({ host, catalog, node: null, listen: '0.0.0.0:0', tokens, tls });
    const { port } = new URL(api.address);
    const get = (options: object): Promise<number | undefined> =>
      new Promise((resolve, reject) => {
        const asked = request({
          host: '127.0.0.1',
          port,
          path: '/livez',
          agent: false,
          ca: authority.certificate,
          ...options,
        });
        asked.once('response', (answer) => resolve(answer.resume().statusCode)).once('error', reject);
        asked.end();
      });
    expect(await get({})).toBe(200);
    await expect(get({ maxVersion: 'TLSv1.2' })).rejects.toThrow(/protocol version|EPROTO|alert/i);
    await expect.poll(() => api.refusals().get('HS-2208')).toMatchObject({ count: 1, from: '127.0.0.1' });
    const next = issueCertificates({ nodes: [{ id: 'n1', hosts: ['127.0.0.1'] }] });
    expect(() => api.reload({ certificate: 'none', key: 'none' })).toThrow(/certificate of the API is invalid/);
    api.reload(next.nodes.get('n1')!);
    expect(await get({ ca: next.authority.certificate })).toBe(200);
    await expect(get({})).rejects.toThrow(/certificate/);
    await api.close();
  });
});

/** The same certificate with the other signature that ECDSA accepts, (r, n - s): anybody can make it. */
function signedOtherwise(certificate: string): string {
  const ORDER = 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n;
  const { raw } = new X509Certificate(certificate);
  const algorithm = 8 + raw.readUInt16BE(6);
  const signature = algorithm + 2 + raw[algorithm + 1]!;
  const r = raw.subarray(signature + 5, signature + 7 + raw[signature + 6]!);
  const s = (ORDER - BigInt(`0x${raw.toString('hex', signature + 7 + r.length)}`)).toString(16);
  const digits = s.length % 2 === 1 ? `0${s}` : s.replace(/^[89a-f]/, '00$&');
  const der = (tag: number, ...content: number[]): number[] => [tag, content.length, ...content];
  const body = [
    ...raw.subarray(4, signature),
    ...der(3, 0, ...der(0x30, ...r, ...der(2, ...Buffer.from(digits, 'hex')))),
  ];
  return new X509Certificate(Buffer.of(0x30, 0x82, body.length >> 8, body.length & 255, ...body)).toString();
}

describe('certificates in place of tokens', () => {
  it('grant their role, unless another CA issued them', async () => {
    const host = await hostWith('raft');
    const clients = [
      { name: 'eye', role: 'read' },
      { name: 'ops', role: 'admin' },
    ] as const;
    const nodes = [{ id: 'n1', hosts: ['127.0.0.1'] }];
    const issued = issueCertificates({ nodes, clients });
    const ca = issued.authority.certificate;
    const tls = { ca, ...issued.nodes.get('n1')! };
    const api = await openApi({
      host,
      catalog,
      node: null,
      listen: '127.0.0.1:0',
      tokens,
      tls,
    });
    const { port } = new URL(api.address);
    const codeFor = async (method: string, path: string, shown: object): Promise<unknown> => {
      const headers = { 'content-type': 'application/json' };
      const asked = request({ host: '127.0.0.1', port, path, method, agent: false, ca, headers, ...shown });
      asked.end(method === 'GET' ? undefined : '{"mechanism":"raft"}');
      const [answer] = (await once(asked, 'response')) as [IncomingMessage];
      return ((await json(answer)) as { readonly code?: string }).code ?? answer.statusCode;
    };
    const by = ({ certificate: cert, key }: KeyPair) => ({ cert, key });
    const [eye, ops] = [by(issued.clients.get('eye')!), by(issued.clients.get('ops')!)];
    expect(await codeFor('GET', '/v1/tiers', eye)).toBe(200);
    expect(await codeFor('POST', '/v1/cluster/migration', eye)).toBe('HS-2302');
    expect(await codeFor('POST', '/v1/cluster/migration', ops)).toBe('HS-2311');
    expect(await codeFor('POST', '/v1/cluster/migration', by(tls))).toBe('HS-2311');
    expect(await codeFor('GET', '/v1/tiers', {})).toBe('HS-2301');
    const foreignCa = issueCertificates({ nodes: [], clients });
    expect(await codeFor('GET', '/v1/tiers', by(foreignCa.clients.get('ops')!))).toBe('HS-2301');
    // A token takes precedence, so a wrong one fails even with a valid certificate.
    const headers = { authorization: 'Bearer secret-other' };
    expect(await codeFor('GET', '/v1/tiers', { ...ops, headers })).toBe('HS-2301');
    // An access list entry overrides the role in the certificate.
    const listed = (role: 'read' | 'none') => {
      const key = new X509Certificate(ops.cert).publicKey.export({ type: 'spki', format: 'der' });
      const sha256 = createHash('sha256').update(key).digest('hex');
      api.changeTokens(parseTokens(`none eye ${'0'.repeat(64)}\n${role} ops ${sha256}`, 'tokens'));
    };
    const disguised = { ...ops, cert: signedOtherwise(ops.cert) };
    expect(await codeFor('GET', '/v1/tiers', disguised)).toBe(200);
    listed('read');
    expect(await codeFor('POST', '/v1/cluster/migration', ops)).toBe('HS-2302');
    listed('none');
    expect(await codeFor('GET', '/v1/tiers', disguised)).toBe('HS-2301');
    expect(await codeFor('GET', '/v1/tiers', ops)).toBe('HS-2301');
    expect(await codeFor('GET', '/v1/tiers', eye)).toBe(200);
    api.changeTokens([]);
    const token = { headers: { authorization: 'Bearer secret-read' } };
    expect(await codeFor('GET', '/v1/tiers', token)).toBe('HS-2301');
    await api.close();
  });
});

describe('a file of tokens', () => {
  const digest = 'ab'.repeat(32);

  it('has one token per line and allows comments', () => {
    const text = `# who may\nread  grafana ${digest}\n\nadmin ops ${digest} # on call\n`;
    expect(parseTokens(text, 'tokens').map(({ role, name }) => `${role} ${name}`)).toEqual([
      'read grafana',
      'admin ops',
    ]);
  });

  it.each([`root ops ${digest}`, 'read ops', 'read ops secret-token', `read a ${digest}\nread a ${digest}`])(
    'is rejected for the line %s, without quoting the secret',
    (text) => {
      expect(() => parseTokens(text, 'tokens')).toThrow(/^tokens/);
      expect(() => parseTokens(text, 'tokens')).not.toThrow(/secret/);
    },
  );
});

describe('the authenticator', () => {
  const request = (token: string, address = '10.0.0.1') => ({
    headers: { authorization: `Bearer ${token}` },
    address,
  });

  it('rate-limits each caller separately until its bucket refills', () => {
    const clock = fixedClock(0);
    const authenticator = new Authenticator(tokens, clock);
    for (let i = 0; i < 2000; i++) authenticator.admit(request('secret-read'), 'read');
    expect(() => authenticator.admit(request('secret-read'), 'read')).toThrow(/2000 requests/);
    expect(authenticator.admit(request('secret-write'), 'read').role).toBe('write');
    clock.set(1);
    expect(authenticator.admit(request('secret-read'), 'read').role).toBe('read');
  });

  it('throttles failed authentications early, without affecting valid callers at that address', () => {
    const authenticator = new Authenticator(tokens, fixedClock(0));
    const codes = Array.from({ length: 25 }, (_, i) => {
      try {
        return authenticator.admit(request(`guess-${i}`), 'read').name;
      } catch (error) {
        return (error as { code: string }).code;
      }
    });
    expect(codes.slice(0, 20).every((code) => code === 'HS-2301')).toBe(true);
    expect(codes.slice(20).every((code) => code === 'HS-2305')).toBe(true);
    expect(authenticator.admit(request(''), null).role, 'a probe').toBe('read');
    expect(authenticator.admit(request('secret-read'), 'read').role).toBe('read');
  });
});
