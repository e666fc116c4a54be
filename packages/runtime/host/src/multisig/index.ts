/** @file Post-quantum certificates of epochs and checkpoints. It is a separate entry point, loaded when it is used. */
export { multiSignatureDriver } from '../driver/multi-signatures.ts';
export { meets } from '../epoch/confidence.ts';
export { verifyCertificate, type MemberKeys, type MultiSignatureCertificate } from './certificate.ts';
export { MultiSigner } from './multisigner.ts';
export { requireEndorsement } from './certificate.ts';
export { memberLine } from './certificate-files.ts';
