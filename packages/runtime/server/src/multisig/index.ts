/** @file The key files of multi-signatures. */
export { invalidKeys, MEMBER_NAME, memberLine, readMemberKeys } from './keys.ts';
