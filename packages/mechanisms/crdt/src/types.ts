/** @file `@hypersync/mechanism-crdt/types`: the mutation and value encodings, and a standalone replica. */
export { decodeMutation, encodeMutation, type Mutation, type MutationOf } from './mutation.ts';
export { CrdtDocument } from './document.ts';
export { decodeValue, encodeValue, type CrdtValue } from './value.ts';
export type { TypeName } from './address.ts';
