/** @file The parts from which a CA that signs other hosts' public keys is built. */
export {
  AUTHORITY,
  AUTHORITY_MS,
  clientSubject,
  createAuthority,
  newTlsKeys,
  nodeSubject,
  openAuthority,
  pemOf,
  signAuthority,
  signLeaf,
  type Authority,
  type Subject,
} from './certificates.ts';
export { BACKDATING_MS, certificatesIn } from './chain.ts';
export { readCertificates, readPrivateKey } from './credential-file.ts';
