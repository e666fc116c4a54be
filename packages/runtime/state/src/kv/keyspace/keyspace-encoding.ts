/** @file The encoding of a key space's scalar state in a checkpoint. */
import type { AbiReader, AbiWriter } from '@hypersync/interface';
import type { KeyspaceState, Space } from './keyspace.ts';
import { bytesOfKey, keyOf } from '../model/record.ts';

/** Encodes the state. The order of the fields is part of the checkpoint format. */
export function writeKeyspace(writer: AbiWriter, state: KeyspaceState): void {
  const { revision, compactRevision, nextSpace, active, former, mergeCursor, staged } = state;
  const fieldsOf = (space: Space): number[] => [space.id, space.revision, space.keys, space.bytes];
  for (const number of [revision, compactRevision, nextSpace, ...fieldsOf(active), ...fieldsOf(former)])
    writer.uint(number);
  writer.flag(mergeCursor !== null);
  if (mergeCursor !== null) writer.bytes(bytesOfKey(mergeCursor));
  writer.flag(staged !== null);
  if (staged === null) return;
  for (const number of [...fieldsOf(staged.space), staged.overlap.keys, staged.overlap.bytes]) writer.uint(number);
}

/** Decodes the output of {@link writeKeyspace}. */
export function readKeyspace(reader: AbiReader): KeyspaceState {
  const space = (): Space => ({
    id: reader.uint(),
    revision: reader.uint(),
    keys: reader.uint(),
    bytes: reader.uint(),
  });
  return {
    revision: reader.uint(),
    compactRevision: reader.uint(),
    nextSpace: reader.uint(),
    active: space(),
    former: space(),
    mergeCursor: reader.flag() ? keyOf(reader.bytes()) : null,
    staged: reader.flag() ? { space: space(), overlap: { keys: reader.uint(), bytes: reader.uint() } } : null,
  };
}
