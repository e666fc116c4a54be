import { X509Certificate } from 'node:crypto';
import type { PeerCertificate } from 'node:tls';
import { checkHostOrAddress } from '@hypersync/base/server-identity';
import { expect, it } from 'vitest';
import { parseTokens } from '../../../runtime/api/src/index.ts';
import { checkCredentials, tryHandshake } from '../../../runtime/network/src/index.ts';
import { accessList, Issuer, renewAuthority, revokedIn, withoutMembers } from '../src/issuer.ts';
import type { Entries } from '../src/kubernetes.ts';
import { sha256, type Role, type Settings } from '../src/record.ts';

const DAY = 86_400_000;
const now = Date.now();
const authority = renewAuthority({}, now);

function issuerAt(day: number, changes: object = {}, ca = authority) {
  const certificates = { lifetime: '90d', dnsNames: [], ...changes };
  return new Issuer(
    ca,
    { name: 'hs', clusterDomain: 'k8s.example', certificates } as unknown as Settings,
    now + day * DAY,
  );
}
const first = issuerAt(0).member('hs-0', 'ours', {});
const changedBy = (issuer: Issuer) =>
  Object.entries(issuer.member('hs-0', 'ours', first)).flatMap(([key, value]) => (first[key] === value ? [] : key));

it('issues a certificate that a node accepts, for the full names of the pod and the Service', async () => {
  const credentials = { ca: first['hs-0.ca.crt']!, certificate: first['hs-0.node.crt']!, key: first['hs-0.node.key']! };
  const sources = { ca: 'ca.crt', certificate: 'node.crt', key: 'node.key' };
  checkCredentials(credentials, { sources, roster: { self: 'hs-0', members: [{ id: 'hs-0', address: '' }] }, now });
  await tryHandshake(credentials, sources);
  const certificate = new X509Certificate(credentials.certificate);
  const hosts = ['hs-0.hs-peers.ours.svc.k8s.example', 'hs-client.ours.svc.k8s.example', 'hs-client', 'localhost'];
  expect([...hosts, 'hs-1.hs-peers'].filter((host) => certificate.checkHost(host))).toEqual(hosts);
  expect(certificate.checkIP('::1')).toBe('::1');
});

it('certifies the IP addresses among the further names, and renews only when they change', () => {
  const issuer = issuerAt(0, { dnsNames: ['10.0.0.5', 'fd00:0::5', 'lb.example'] });
  const files = issuer.member('hs-0', 'ours', first);
  const certificate = new X509Certificate(files['hs-0.node.crt']!);
  expect(['10.0.0.5', 'fd00::5'].map((address) => certificate.checkIP(address))).toEqual(['10.0.0.5', 'fd00::5']);
  expect(certificate.subjectAltName).not.toContain('DNS:10.');
  expect(issuer.member('hs-0', 'ours', files)).toEqual(files);
  expect(issuerAt(0, { dnsNames: ['10.0.0.6', 'fd00::5', 'lb.example'] }).member('hs-0', 'ours', files)).not.toEqual(
    files,
  );
});

it("accepts a server's certificate for an IPv6 address without the check of Node.js, and for no other address", () => {
  // Without the parsed names, the check of Node.js fails as it does in 26.3.1 to 26.5.
  const certificate = { raw: new X509Certificate(first['hs-0.node.crt']!).raw } as PeerCertificate;
  expect(checkHostOrAddress('::1', certificate)).toBeUndefined();
  expect(checkHostOrAddress('::2', certificate)).toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' });
});

it('renews a certificate after a third of its lifetime or when it no longer fits, and keeps the keys', () => {
  expect(changedBy(issuerAt(29))).toEqual([]);
  for (const issuer of [
    issuerAt(31),
    issuerAt(400),
    issuerAt(0, { dnsNames: ['*.example'] }),
    issuerAt(0, { lifetime: '1h' }),
  ])
    expect(changedBy(issuer)).toEqual(['hs-0.node.crt']);
  expect(changedBy(issuerAt(0, {}, renewAuthority({}, now)))).toEqual(['hs-0.ca.crt', 'hs-0.node.crt']);
});

it('renews the CA so that earlier certificates stay valid, also beyond 2049', () => {
  expect(renewAuthority(authority, now + 1000 * DAY)).toBe(authority);
  const renewed = new X509Certificate(renewAuthority(authority, Date.UTC(2045, 5))['tls.crt']!);
  const leaf = new X509Certificate(first['hs-0.node.crt']!);
  expect([renewed.ca, leaf.ca, leaf.checkIssued(renewed), leaf.verify(renewed.publicKey)]).toEqual([
    true,
    false,
    true,
    true,
  ]);
  expect(renewed.validToDate.getUTCFullYear()).toBe(2055);
});

it('revokes the certificate of a client that is removed or gets another role, but not at a renewal', () => {
  const shop = issuerAt(0).client('shop', 'admin', {}, new Set());
  const before = accessList(new Map([['shop', shop]]), {});
  const listed = (clients: Record<string, Entries>) =>
    parseTokens(accessList(new Map(Object.entries(clients)), before)['api.tokens']!, 'api.tokens');
  const key = new X509Certificate(shop['tls.crt']!).publicKey.export({ type: 'spki', format: 'der' });
  const [token, revoked] = [{ sha256: sha256(shop['token']!) }, { role: 'none', sha256: sha256(key) }];
  expect(listed({ shop: issuerAt(60).client('shop', 'admin', shop, new Set()) })).toMatchObject([
    { ...token, role: 'admin' },
  ]);
  expect(listed({ shop: issuerAt(0).client('shop', 'read', shop, new Set()) })).toMatchObject([
    { ...token, role: 'read' },
    revoked,
  ]);
  expect(listed({}).map((one) => `${one.role} ${one.sha256}`)).toEqual(
    [revoked, token].map((one) => `none ${one.sha256}`).sort(),
  );
});

/** Rolls out one client, or none, from these Secrets. */
function rollOut(role: Role | null, secret: Entries, ...copies: readonly Entries[]) {
  const clients = new Map(
    role === null ? [] : [['shop', issuerAt(0).client('shop', role, secret, revokedIn(...copies))]],
  );
  const list = accessList(clients, ...copies);
  return { list, secret: clients.get('shop') ?? secret, revoked: list['api.tokens']!.match(/^none .*/gm) ?? [] };
}
const leaked = rollOut('write', {});
const removed = rollOut(null, leaked.secret, leaked.list);

it.each([
  ['its role comes back', 'write', [removed.list]],
  ['it gets another role', 'read', [removed.list]],
  ['its deleted Secret is restored', 'write', [rollOut('write', {}, leaked.list).list]],
  ["the members' Secret is restored too", 'write', [leaked.list, removed.list]],
  ['its role has changed and its Secret is restored', 'write', [rollOut('read', leaked.secret, leaked.list).list]],
] as const)('a revoked client gets a new key and token when %s', (_, role, copies) => {
  const later = rollOut(role, leaked.secret, ...copies);
  for (const file of ['token', 'tls.key', 'tls.crt']) expect(later.secret[file]).not.toBe(leaked.secret[file]);
  expect(later.revoked).toEqual(expect.arrayContaining(removed.revoked));
  expect(rollOut(role, later.secret, later.list, ...copies).list).toEqual(later.list);
});

it('a later pod gets other keys than a removed one, also from a restored Secret', () => {
  const secret = withoutMembers({ ...first, ...accessList(new Map()) }, ['hs-0']);
  const list = accessList(new Map(), secret);
  const key = new X509Certificate(first['hs-0.node.crt']!).publicKey.export({ type: 'spki', format: 'der' });
  expect(parseTokens(list['api.tokens']!, 'api.tokens')).toMatchObject([{ role: 'none', sha256: sha256(key) }]);
  for (const present of [secret, first]) {
    const later = issuerAt(0).member('hs-0', 'ours', { ...present, ...list });
    expect(Object.keys(later).filter((file) => later[file] === first[file])).toEqual(['hs-0.ca.crt']);
  }
});
