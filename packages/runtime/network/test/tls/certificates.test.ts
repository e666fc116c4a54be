import { X509Certificate } from 'node:crypto';
import { fixedClock } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { issueCertificates } from '../../src/index.ts';
import { nodeOf } from '../../src/tls/identity.ts';

describe('issueCertificates', () => {
  it('issues each node a certificate with its ID, hosts and addresses, signed by the CA', () => {
    const hosts = ['n1.example', '10.0.0.1', '::1', 'fe80::2:0:1'];
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts }] });
    const ca = new X509Certificate(authority.certificate);
    const node = new X509Certificate(nodes.get('n1')!.certificate);
    expect(ca.ca && ca.checkIssued(ca) && ca.verify(ca.publicKey)).toBe(true);
    expect(!node.ca && node.checkIssued(ca) && node.verify(ca.publicKey)).toBe(true);
    expect(nodeOf(node.subjectAltName)).toBe('n1');
    expect(node.checkHost('n1.example')).toBe('n1.example');
    for (const address of hosts.slice(1)) expect(node.checkIP(address)).toBe(address);
  });

  it('reuses an existing CA', () => {
    const { authority } = issueCertificates({ nodes: [] });
    const later = issueCertificates({ nodes: [{ id: 'n2', hosts: [] }], authority });
    expect(later.authority).toBe(authority);
    const node = new X509Certificate(later.nodes.get('n2')!.certificate);
    expect(node.verify(new X509Certificate(authority.certificate).publicKey)).toBe(true);
  });

  it('encodes the validity period correctly, also beyond 2050', () => {
    const clock = fixedClock(Date.UTC(2049, 11, 1));
    const { nodes } = issueCertificates({ nodes: [{ id: 'n1', hosts: [] }], days: 60, clock });
    const node = new X509Certificate(nodes.get('n1')!.certificate);
    expect(node.validFromDate.toISOString()).toBe('2049-11-30T23:00:00.000Z');
    expect(node.validToDate.toISOString()).toBe('2050-01-29T23:00:00.000Z');
  });
});

describe('the node that a certificate names', () => {
  it.each([
    ['DNS:a, URI:urn:hypersync:node:n1, IP Address:10.0.0.1', 'n1'],
    ['DNS:a', null],
    [undefined, null],
    ['URI:urn:hypersync:node:n1, URI:urn:hypersync:node:n2', null],
    ['URI:urn:hypersync:node:', null],
    ['URI:urn:hypersync:node:N1', null],
    // A name with a comma in it, as Node writes it.
    ['DNS:"a, URI:urn:hypersync:node:n1, b"', null],
  ])('is parsed from %s', (text, node) => {
    expect(nodeOf(text)).toBe(node);
  });
});
