// @module-tag slow
import { openApi, type ApiOptions } from '@hypersync/api';
import { connect, type Client, type ConnectOptions } from '@hypersync/client';
import { openEtcdApi } from '@hypersync/etcd-api';
import { clientHandler } from '@hypersync/host';
import { freePort, issueCertificates, openClientService, type ClientCredentials } from '@hypersync/network';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { catalog, startRunning } from '../../../runtime/api/test/running.ts';
import { openMember } from '../../../runtime/network/test/members.ts';
import { Remote } from '../../src/remote/remote.ts';

const DAY_MS = 86_400_000;
const subjects = { nodes: [{ id: 'n1', hosts: [] }], clients: [{ name: 'app', role: 'admin' }] } as const;
const old = issueCertificates({ ...subjects, days: 1, clock: { now: () => Date.now() - 3 * DAY_MS } });
const own = issueCertificates({ ...subjects, authority: old.authority });
const other = issueCertificates(subjects);
const ca = own.authority.certificate;
const app = { ca, ...own.clients.get('app')! };

const CREDENTIALS = {
  'valid credentials': app,
  'only the CA': { ca },
  'no TLS': null,
  'a wrong CA': { ...app, ca: other.authority.certificate },
  'a foreign certificate': { ca, ...other.clients.get('app')! },
  'an expired certificate': { ca, ...old.clients.get('app')! },
} satisfies Record<string, ClientCredentials | null>;
type Given = keyof typeof CREDENTIALS;

const opened = new AsyncDisposableStack();
const ports: Record<string, string> = {};
afterAll(() => opened.disposeAsync());
beforeAll(async () => {
  const { host, nodes } = opened.use(await startRunning({ nodes: 1 }));
  const credentials = { ca, ...own.nodes.get('n1')! };
  const base = { listen: '127.0.0.1:0', tokens: null, node: nodes[0]!, handler: clientHandler(nodes[0]!) };
  const rest = (options: Partial<ApiOptions>) => openApi({ ...base, host, catalog, ...options });
  const listeners = {
    client: await openClientService({ ...base, credentials }),
    'plain client': await openClientService({ ...base, insecure: true }),
    'second plain client': await openClientService({ ...base, insecure: true }),
    'expired client': await openClientService({ ...base, credentials: { ca, ...old.nodes.get('n1')! } }),
    peer: (await openMember('n1', { credentials })).transport,
    'plain peer': (await openMember('n1', { insecure: true })).transport,
    etcd: await openEtcdApi({ ...base, credentials }),
    REST: await rest({ tls: credentials, tokens: [] }),
    'open REST': await rest({ optionalTls: credentials }),
    'plain REST': await rest({}),
  };
  for (const [name, listener] of Object.entries(listeners)) {
    opened.defer(() => listener.close());
    ports[name] = listener.address.replace(/^https?:\/\//, '');
  }

  ports['closed'] = `127.0.0.1:${await freePort()}`;
});

/** Its timeout exceeds that of a test, so a call that is retried fails the test. */
function clientOf(given: Given, names: readonly string[], options: Partial<ConnectOptions> = {}): Client {
  const credentials = CREDENTIALS[given];
  const addresses = names.map((name) => ports[name]!);
  const client = connect({
    addresses,
    timeoutMs: 3_600_000,
    ...(credentials ? { credentials } : { insecure: true }),
    ...options,
  });
  onTestFinished(() => client.close());
  return client;
}

describe('the client library', () => {
  it.each<[Given, string, string]>([
    ['a wrong CA', 'client', 'not issued by a CA that this client trusts'],
    ['a foreign certificate', 'client', 'another CA'],
    ['an expired certificate', 'client', 'client certificate expired on'],
    ['only the CA', 'client', 'certificate is required'],
    ['no TLS', 'client', 'The port uses TLS'],
    ['valid credentials', 'expired client', "server's certificate or its CA has expired"],
    ['valid credentials', 'plain client', 'answers in plaintext'],
    ['valid credentials', 'peer', 'not the client port'],
    ['only the CA', 'peer', 'not the client port'],
    ['no TLS', 'peer', 'The port uses TLS'],
    ['no TLS', 'plain peer', 'not the client port'],
    ['valid credentials', 'etcd', 'not the client port'],
    ['valid credentials', 'REST', 'not the client port'],
    ['no TLS', 'REST', 'not the client port'],
    ['valid credentials', 'open REST', 'not the client port'],
    ['no TLS', 'open REST', 'not the client port'],
    ['valid credentials', 'plain REST', 'answers in plaintext'],
    ['no TLS', 'plain REST', 'not the client port'],
  ])('with %s at the %s port fails at once: %s', async (given, port, cause) => {
    const client = clientOf(given, [port]);
    const calls = [
      client.status(),
      client.kv.put('k', 'v'),
      client.lock('l'),
      client.watch().next(),
      client.kv.watch('k').next(),
    ];
    await Promise.all(calls.map((call) => expect(call).rejects.toThrow(cause)));
  });

  it.each([
    [{ ca: 'cluster/ca.crt' }, 'credentials.ca holds a path'],
    [{ ...app, key: '/run/secrets/app' }, 'credentials.key holds a path'],
    [{ ...app, key: other.clients.get('app')!.key }, 'does not match the certificate'],
    [{ ...app, certificate: app.key }, 'credentials.certificate contains no certificate'],
    [{ ca, key: app.key }, 'credentials.certificate is missing'],
    [{ ca: Promise.resolve(ca) as never }, 'neither a string nor a Buffer'],
  ])('refuses invalid credentials before it connects (%#)', (credentials, cause) => {
    expect(() => connect({ addresses: [ports['client']!], credentials })).toThrow(
      expect.objectContaining({ code: 'HS-2202', message: expect.stringContaining(cause) }),
    );
  });

  it('takes credentials as bytes, and passes over wrong addresses', async () => {
    const credentials = {
      ca: Buffer.from(ca),
      certificate: new TextEncoder().encode(app.certificate),
      key: Buffer.from(app.key),
    };
    const client = clientOf('valid credentials', ['peer', 'REST', 'expired client', 'client'], { credentials });
    expect((await client.status()).epoch).toBe(1);
  });

  it('waits for a node that is down although another address is wrong, and then names both causes', async () => {
    const client = clientOf('valid credentials', ['closed', 'etcd']);
    // This call is not retried, so it shows the error by which the others decide.
    const error: unknown = await client.admin('plan', {}).catch((thrown: unknown) => thrown);
    expect(error).toMatchObject({ message: expect.stringMatching(/ECONNREFUSED.*not the client port/) });
    expect(error).toHaveProperty('details', {});
  });

  it('with faulty: 1 tolerates one wrong address, and fails at once if all are wrong', async () => {
    const client = clientOf('no TLS', ['plain peer', 'plain client', 'second plain client'], { faulty: 1 });
    expect(await client.kv.watch('k').next()).toMatchObject({ done: false });
    const wrong = clientOf('valid credentials', ['peer', 'etcd', 'REST'], { faulty: 1 });
    await expect(wrong.kv.get('k')).rejects.toThrow('not the client port');
  });
});

it.each<[Given, string, string]>([
  ['a wrong CA', 'REST', 'not issued by a CA that this client trusts'],
  ['a foreign certificate', 'REST', 'another CA'],
  ['an expired certificate', 'REST', 'To renew it, run hypersync certs --clients'],
  ['no TLS', 'REST', 'The port uses TLS'],
  ['valid credentials', 'plain REST', 'answers in plaintext'],
  ['valid credentials', 'client', 'not the REST API'],
  ['no TLS', 'client', 'not the REST API'],
  ['no TLS', 'plain client', 'not the REST API'],
  ['valid credentials', 'peer', 'not the REST API'],
  ['valid credentials', 'etcd', 'not the REST API'],
])('a command with %s and the %s port as its API says: %s', async (given, port, cause) => {
  const credentials = CREDENTIALS[given];
  const api = `${credentials === null ? 'http' : 'https'}://${ports[port]}`;
  const remote = new Remote({ api, token: null, credentials, interrupted: new AbortController().signal });
  await expect(remote.call('getCluster')).rejects.toThrow(cause);
});
