import type { Schema } from '../operation.ts';
import { choice, count, flag, list, object, ref, text } from '../schema.ts';
import { SESSION } from './values.ts';

const anyObject = (description: string): Schema => ({ type: 'object', additionalProperties: true, description });

/** Schemas for a mechanism's own operations, and for restoring its state. */
export const MECHANISM_STATE_SCHEMAS: Readonly<Record<string, Schema>> = {
  OwnOperations: object('The operations that the running mechanism declares.', {
    mechanism: text('Mechanism ID.'),
    operations: list(ref('OwnOperation'), 'Empty under total order.'),
  }),
  OwnOperation: object(
    "One of a mechanism's own operations.",
    {
      name: text('The name by which it is called.'),
      summary: text('What it does.'),
      access: choice(['read', 'write', 'delete'], 'The right that a caller needs.'),
      input: anyObject('The JSON Schema of its input.'),
      output: anyObject('The JSON Schema of its output.'),
      featureVersion: count('The cluster feature version that it needs.'),
      follows: flag('Present if it reads a stream. Pass the `cursor` of each output in the next input, with `waitMs`.'),
    },
    ['featureVersion', 'follows'],
  ),
  OwnInput: anyObject("The input, as the operation's schema describes it."),
  OwnOutput: object(
    'Result of an operation.',
    {
      output: anyObject("The output, as the operation's schema describes it."),
      position: ref('Position'),
      node: text('ID of the responding node.'),
      ...SESSION,
    },
    ['session'],
  ),
  SnapshotPart: object(
    'A part of a snapshot file, which may be cut anywhere.',
    {
      data: ref('Value'),
      id: { ...text('Tells the upload from others of the same caller.'), maxLength: 64 },
      offset: count('The number of bytes sent so far. With 0, the default, the upload replaces any other.'),
      more: flag('Whether further parts follow. The last one starts the restore.'),
      exact: flag('In the last part: also deletes the keys that the file does not have.'),
      allowWeaker: flag(
        "In the last part: accepts the loss of what the mechanism cannot keep, such as leases, and of the file's security settings.",
      ),
    },
    ['id', 'offset', 'more', 'exact', 'allowWeaker'],
  ),
  SnapshotReceipt: object(
    'The progress of a restore.',
    {
      offset: count('The offset of the next part.'),
      summary: object('After the last part, what the restore has done.', {
        restored: count("Keys that were written, or chunks of an application's snapshot."),
        deleted: count('Keys that were deleted.'),
        untyped: count('Keys whose typed values became text or JSON, because another mechanism saved them.'),
        flattened: count('Keys of which only the last value was restored.'),
        kept: count('Keys that keep their current typed value, because the file does not record types.'),
        skipped: count('Reserved keys, which were left out.'),
      }),
      savedTo: text("The file on this node that holds the application's state which was replaced."),
      unchecked: list(text('Node ID.'), "The members of an application's cluster that were unreachable."),
    },
    ['summary', 'savedTo', 'unchecked'],
  ),
};
