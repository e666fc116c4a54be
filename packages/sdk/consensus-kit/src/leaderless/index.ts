/**
 * @file The outline that crdt, gossip, merkle-tree and vector-clock share. This entry point is not published.
 *
 * In these mechanisms, every member accepts writes on its own, and a version vector says which writes it has. A
 * mechanism extends two classes, and keeps its data types, messages and repair to itself:
 *
 * - `LeaderlessMember` runs a step, routes each input and ends the epoch. A protocol that catches up by merging a
 *   peer's state over several steps extends the subclass `MergingMember`.
 * - `RecordWriter` stores the records that all of these mechanisms have. `StoredRecords` reads them after a restart.
 */
export { LeaderlessMember, type ClientInput } from './member.ts';
export { MergingMember } from './merging-member.ts';
export { batchesOf, readSparse, withoutThirdPartyClaims, writeSparse } from './messages.ts';
export { corruptRecord, META, RecordWriter, StoredRecords } from './records.ts';
