/** @file The key files of multi-signatures. */
export { memberLine } from '@hypersync/host/multisig';
export { invalidKeys, MEMBER_NAME, readMemberKeys } from './keys.ts';
