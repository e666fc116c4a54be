import { createHash, X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import { expect, it } from 'vitest';
import { certifiedClient, holderOf, type ClientToken } from '../src/rpc-server/auth.ts';
import { issueCertificates } from '../src/index.ts';

it('a later line revokes a token or a certificate', () => {
  const certificate = new X509Certificate(issueCertificates({ nodes: [] }).authority.certificate);
  const digests = ['secret', certificate.raw].map((one) => createHash('sha256').update(one).digest('hex'));
  const lines = (role: ClientToken['role']): ClientToken[] => digests.map((sha256) => ({ name: 'ops', role, sha256 }));
  const tokens = lines('admin');
  const socket = { authorized: true, getPeerCertificate: () => certificate.toLegacyObject() } as unknown as TLSSocket;
  const known = () => [holderOf('secret', tokens)?.role, certifiedClient(socket, tokens)?.role];
  expect(known()).toEqual(['admin', 'admin']);
  tokens.push(...lines('none'));
  expect(known()).toEqual([undefined, undefined]);
});
