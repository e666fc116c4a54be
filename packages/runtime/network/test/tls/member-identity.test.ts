import type { PeerCertificate } from 'node:tls';
import { describe, expect, it } from 'vitest';
import { checkNodeIdentity, identifyMember, KEY_PURPOSES, nodeNamedBy } from '../../src/tls/member-identity.ts';
import { credentialsOf } from '../members.ts';

const members = [
  { id: 'n1', address: '[::]:7000' },
  { id: 'n2', address: '' },
  { id: 'n3', address: 'n3.us.example:7000' },
  { id: 'n3.b', address: '10.0.0.4:7000' },
  { id: 'db', address: 'Host7.example.:7000' },
  { id: 'left', address: 'shared.example:7001' },
  { id: 'right', address: 'shared.example:7002' },
  { id: 'here', address: 'localhost:7003' },
];
const own = { subjectaltname: 'DNS:n1.eu.example, DNS:service.eu.example' };
const identify = (subjectaltname: string) => identifyMember({ subjectaltname }, { self: 'n1', members }, own);

describe('the member that a certificate identifies', () => {
  it.each([
    ['DNS:n2', 'n2'],
    ['DNS:N2.EU.example', 'n2'],
    ['DNS:service.eu.example, DNS:*.eu.example, DNS:localhost, DNS:n2.eu.example, DNS:n2, IP Address:10.0.0.4', 'n2'],
    ['DNS:n3.us.example', 'n3'],
    ['DNS:n3.b.eu.example', 'n3.b'],
    ['DNS:host7.example, DNS:host7.example', 'db'],
    ['DNS:left, DNS:shared.example', 'left'],
    ['DirName:"O=Example\\u002c Inc", URI:spiffe://example/n3, DNS:n2', 'n2'],
    ['URI:urn:hypersync:node:n3, DNS:n2', 'n3'],
  ])('%s identifies %s', (names, id) => {
    expect(identify(names).id).toBe(id);
  });

  it.each([
    ['another domain', 'DNS:n2.other-team.example'],
    ['a wildcard', 'DNS:*.eu.example'],
    ['an IP address', 'IP Address:10.0.0.4'],
    ['a shared host', 'DNS:shared.example'],
    ['localhost', 'DNS:localhost'],
    ['a client URI', 'URI:urn:hypersync:client:read:n2, DNS:n2'],
    ['two node URIs', 'URI:urn:hypersync:node:n2, URI:urn:hypersync:node:n3, DNS:n2'],
    ['two IDs', 'DNS:n2, DNS:n3'],
    ['two IDs, of which other nodes accept the second', 'DNS:n2.eu.example, DNS:left.us.example'],
    ['the ID of this node too', 'DNS:n1, DNS:n2'],
    ['a name that contains another', 'DNS:"a, DNS:n2, b"'],
  ])('%s identifies no member', (_, names) => {
    expect(identify(names).id).toBeNull();
  });

  it('refuses the hosts of two members', () => {
    const hosts = ['a', 'b'].map((id, i) => ({ id, address: `host${i}.example:7000` }));
    const both = { subjectaltname: 'DNS:host0.example, DNS:host1.example' };
    expect(identifyMember(both, { self: 'a', members: hosts }, both)).toEqual({
      id: null,
      description: 'both node "a" and node "b"',
    });
  });

  it('refuses a certificate for clients only', () => {
    const certificate = { subjectaltname: 'DNS:n2', ext_key_usage: [KEY_PURPOSES.clientAuth] };
    expect(identifyMember(certificate, { self: 'n1', members }, own).id).toBeNull();
  });
});

it.each([
  ['URI:urn:hypersync:node:n2, DNS:n3', 'n2'],
  ['DNS:service.eu.example, DNS:localhost, DNS:n2.eu.example, DNS:n2', 'n2'],
  ['DNS:n2.other-team.example', null],
  ['DNS:n2, DNS:n3', null],
])('a peer with %s that is known only by address has the ID %s', (subjectaltname, id) => {
  expect(nodeNamedBy({ subjectaltname }, 'n1', own)).toBe(id);
});

it('a client checks the host name of a node without a node URI', () => {
  const shown = { subject: {}, subjectaltname: 'DNS:n2.example' } as PeerCertificate;
  expect(checkNodeIdentity('n2.example', shown)).toBeUndefined();
  expect(checkNodeIdentity('127.0.0.1', shown, credentialsOf('n1').certificate)).toBeInstanceOf(Error);
});
