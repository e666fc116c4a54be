import { X509Certificate } from 'node:crypto';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { checkCredentials, issueCertificates, tryHandshake, type Credentials, type KeyPair } from '../../src/index.ts';
import { client, closeAll, FakeNode, serve } from '../clients.ts';
import { allConnected, eventually, introduce, openMember, type Member } from '../members.ts';
import { authority, issue, KEYS, leaf, openssl } from './openssl.ts';

const KINDS = Object.keys(KEYS) as (keyof typeof KEYS)[];
const sources = { ca: 'ca.crt', certificate: 'tls.crt', key: 'tls.key' };
const roster = { self: 'n1', members: ['n1', 'n2'].map((id) => ({ id, address: '' })) };
let root: KeyPair;
let issuing: KeyPair;

async function check(credentials: Credentials, now = Date.now()): Promise<void> {
  checkCredentials(credentials, { sources, roster, now });
  await tryHandshake(credentials, sources);
}

async function member(self: string, credentials: Credentials): Promise<Member> {
  const opened = await openMember(self, { credentials });
  onTestFinished(() => opened.transport.close({ drainMs: 0 }));
  return opened;
}

async function expectToConnect(first: Credentials, second: Credentials): Promise<void> {
  await check(first);
  const members = [await member('n1', first), await member('n2', second)];
  introduce(...members);
  await eventually(() => expect(members.map(allConnected)).toEqual([true, true]));
}

const fromRoot = (...args: [string, Parameters<typeof leaf>[2]?]): Credentials => ({
  ca: root.certificate,
  ...leaf(root, ...args),
});
const problemOf = ({ transport }: Member, id: string) => transport.peers().find((peer) => peer.id === id)?.problem;

describe('certificates from openssl', () => {
  beforeAll(() => {
    root = authority(null);
    issuing = authority(root);
  });

  it.each(KINDS)('connect members with a key of %s', async (key) => {
    await expectToConnect(
      fromRoot('DNS:n1.example,DNS:*.example', { key }),
      fromRoot('DNS:all.example,DNS:n2.example'),
    );
  });

  it.each([
    ['in the certificate file', () => ({ chain: issuing.certificate, ca: root.certificate })],
    ['in the CA file', () => ({ chain: '', ca: issuing.certificate + root.certificate })],
    ['as the only trusted CA', () => ({ chain: '', ca: issuing.certificate })],
    ['as the only trusted CA, and sent too', () => ({ chain: issuing.certificate, ca: issuing.certificate })],
  ])('connect members with an intermediate %s', async (_, files) => {
    const { chain, ca } = files();
    const of = (id: string): Credentials => {
      const { certificate, key } = leaf(issuing, `DNS:${id}`);
      return { ca, certificate: certificate + chain, key };
    };
    await expectToConnect(of('n1'), of('n2'));
  });

  it('lose their link when the root of their intermediate leaves the CA file', async () => {
    const { certificate, key } = leaf(issuing, 'DNS:n1');
    const n1 = await member('n1', { ca: root.certificate, certificate: certificate + issuing.certificate, key });
    const n2 = await member('n2', fromRoot('DNS:n2'));
    introduce(n1, n2);
    await eventually(() => expect(allConnected(n2)).toBe(true));
    const next = authority(null);
    n2.transport.reload({ ca: next.certificate, ...leaf(next, 'DNS:n2') });
    await eventually(() => expect(allConnected(n2)).toBe(false));
  });

  it('connect a member that has a URI with one that has a DNS name, under a root without extensions', async () => {
    const bare = issue(null, { subject: '/CN=ca' });
    const issued = issueCertificates({ nodes: [{ id: 'n1', hosts: [] }], authority: bare }).nodes.get('n1')!;
    await expectToConnect({ ca: bare.certificate, ...issued }, { ca: bare.certificate, ...leaf(bare, 'DNS:n2') });
  });

  it('tell a client that it uses a host name which they do not list', async () => {
    onTestFinished(closeAll);
    const service = await serve(new FakeNode(), { credentials: fromRoot('DNS:n1.example') });
    await expect(client(service, { credentials: { ca: root.certificate } }).status()).rejects.toMatchObject({
      message: expect.stringContaining('not valid for this host name'),
      details: { misconfigured: 'host-name' },
    });
  });

  it('do not let a trusted intermediate vouch for the rest of its root', async () => {
    const n1 = await member('n1', { ca: issuing.certificate, ...leaf(issuing, 'DNS:n1') });
    const n2 = await member('n2', { ...fromRoot('DNS:n2'), ca: root.certificate + issuing.certificate });
    introduce(n1, n2);
    await eventually(() => expect(n1.transport.refusals().get('HS-2208')?.last).toContain('certificate rejected'));
    expect(allConnected(n1)).toBe(false);
  });

  it('are disconnected when they become ambiguous because a second member that they name is added', async () => {
    const both = fromRoot('DNS:n2,DNS:n3');
    const [n1, n2] = [await member('n1', fromRoot('DNS:n1')), await member('n2', both)];
    introduce(n1, n2);
    await eventually(() => expect(allConnected(n1)).toBe(true));
    const n3 = await member('n3', both);
    introduce(n1, n2, n3);
    expect(n1.transport.peers().map(({ connected }) => connected)).toEqual([false, false]);
    for (const id of ['n2', 'n3'])
      await eventually(() => expect(problemOf(n1, id)).toContain('names both node "n2" and node "n3"'));
    await eventually(() => expect(n1.transport.refusals().get('HS-2206')?.last).toContain('names both'));
  });

  it('still tell a removed member that it is not a member', async () => {
    const [n1, n2] = [await member('n1', fromRoot('DNS:n1')), await member('n2', fromRoot('DNS:n2'))];
    n2.transport.connect([{ id: 'n1', address: n1.transport.address }]);
    await eventually(() => expect(problemOf(n2, 'n1')).toContain('HS-2205'));
  });

  const withIssuer = (issuer: KeyPair, ca: KeyPair, names = 'DNS:n1'): Credentials => {
    const { certificate, key } = leaf(issuer, names);
    return { ca: ca.certificate, certificate: certificate + issuer.certificate, key };
  };
  const encrypted = (key: string): string => openssl('pkey -in key -aes128 -passout pass:test'.split(' '), { key });

  it.each<[RegExp, (good: Credentials) => Credentials]>([
    [/^ca.crt contains no certificate/, (good) => ({ ...good, ca: '' })],
    [/^tls.crt contains a damaged/, (good) => ({ ...good, certificate: good.certificate.slice(0, 200) })],
    [/^tls.key contains no valid private key/, (good) => ({ ...good, key: good.certificate })],
    [/tls.key is encrypted/, (good) => ({ ...good, key: encrypted(good.key) })],
    [/tls.key does not match the certificate in tls.crt/, (good) => ({ ...good, key: root.key })],
    [/tls.crt was not issued by a CA in ca.crt.*Root CA/, (good) => ({ ...good, ca: authority(null).certificate })],
    [/tls.crt was not issued by a CA in ca.crt.*Issuing CA/, (good) => ({ ...good, ...leaf(issuing, 'DNS:n1') })],
    [/^The certificate in tls.crt expired on/, () => fromRoot('DNS:n1', { days: -1 })],
    [/Issuing CA" in tls.crt expired on/, () => withIssuer(authority(root, { days: -1 }), root)],
    [/in tls.crt is not a CA/, () => withIssuer(leaf(root, 'DNS:other', { subject: '/CN=other' }), root)],
    [
      /lacks the extended key usage clientAuth/,
      () => fromRoot('DNS:n1', { extensions: ['extendedKeyUsage=serverAuth'] }),
    ],
    [/tls.crt must identify node "n1", but it names node "n2"/, () => fromRoot('DNS:n2')],
    [/names both node "n1" and node "n2"/, () => fromRoot('DNS:n1,DNS:n2.example')],
    [/no DNS name without a wildcard/, () => fromRoot('DNS:*.example', { subject: '/CN=n1' })],
    [
      /tls.crt fails a TLS handshake with the CA in ca.crt: PATH_LENGTH_EXCEEDED/,
      () => {
        const limited = authority(null, { extensions: ['basicConstraints=critical,CA:TRUE,pathlen:0'] });
        return withIssuer(authority(limited), limited);
      },
    ],
    [
      /tls.crt fails a TLS handshake/,
      () => withIssuer(authority(root, { extensions: ['nameConstraints=permitted;DNS:example'] }), root, 'DNS:n1.test'),
    ],
  ])('are refused with the file and the cause: %s', async (message, corrupt) => {
    await expect(check(corrupt(fromRoot('DNS:n1')))).rejects.toMatchObject({
      code: 'HS-2202',
      message: expect.stringMatching(message),
    });
  });

  it('are refused before they are valid', async () => {
    await expect(check(fromRoot('DNS:n1'), Date.now() - 60_000)).rejects.toThrow('tls.crt is not valid before');
  });

  describe('as the CA of issueCertificates', () => {
    const nodes = [{ id: 'n1', hosts: ['n1.example', '::ffff:10.0.0.1'] }];
    const verify = (ca: string, chain: string): string =>
      openssl('verify -x509_strict -purpose sslserver -CAfile ca -untrusted chain chain'.split(' '), { ca, chain });

    it.each(KINDS)('sign with a key of %s', (key) => {
      const ca = authority(null, { key, extensions: ['subjectKeyIdentifier=0102030405'] });
      const { certificate } = issueCertificates({ nodes, authority: ca }).nodes.get('n1')!;
      expect(verify(ca.certificate, certificate)).toBe('chain: OK\n');
      expect(new X509Certificate(certificate).validTo).toBe(new X509Certificate(ca.certificate).validTo);
    });

    it('sign as an intermediate, which is appended to the certificate', () => {
      const chain = { key: issuing.key, certificate: root.certificate + issuing.certificate };
      const { certificate } = issueCertificates({ nodes, authority: chain }).nodes.get('n1')!;
      expect(verify(root.certificate, certificate)).toBe('chain: OK\n');
    });

    it.each<[string, () => KeyPair]>([
      ['matches no certificate', () => ({ ...root, key: issuing.key })],
      ['is not a CA certificate', () => leaf(root, 'DNS:n1')],
      ['expired on', () => authority(null, { days: -1 })],
    ])('are refused if the CA %s', (message, ca) => {
      expect(() => issueCertificates({ nodes, authority: ca() })).toThrow(message);
    });
  });
});
