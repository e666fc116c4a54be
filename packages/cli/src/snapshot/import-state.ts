/** @file Restores a file into a mechanism that holds its own state. The node verifies and imports it. */
import { randomUUID } from 'node:crypto';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Client } from '@hypersync/client';
import type { RestoreSummary, SnapshotPart, SnapshotReceipt } from '@hypersync/kv-model';
import type { Context } from '../context.ts';
import { linesIn, progressOf, type SnapshotSummary } from './file.ts';
import type { SnapshotInput } from './input.ts';

const PART_BYTES = 512 * 1024;

/** `refused` means that the client lacks the right to import, or that the mechanism cannot import the file. */
type NotImported = { readonly kind: 'not-offered' } | { readonly kind: 'refused'; readonly error: HyperSyncError };

export type ImportResult = NotImported | { readonly kind: 'imported'; readonly summary: RestoreSummary };

type Choices = Pick<SnapshotPart, 'exact' | 'allowWeaker'>;

type Source = SnapshotSummary & { readonly input: SnapshotInput };

/** Imports the state in a snapshot into the cluster. */
export async function importState(
  context: Context,
  client: Client,
  source: Source,
  options: Choices,
): Promise<ImportResult> {
  const result = await upload(context, client, source, options, { isCheck: false });
  return result.kind === 'sent' ? { kind: 'imported', summary: result.receipt.summary! } : result;
}

/**
 * Has the node refuse what it would refuse of an import, and changes nothing. Returns false if the mechanism offers no
 * import. A node of release 0.5.0 only verifies the file.
 */
export async function checkImport(
  context: Context,
  client: Client,
  source: Source,
  options: Choices,
): Promise<boolean> {
  return (await upload(context, client, source, options, { isCheck: true })).kind !== 'not-offered';
}

async function upload(
  context: Context,
  client: Client,
  source: Source,
  options: Choices,
  { isCheck }: { readonly isCheck: boolean },
): Promise<NotImported | { readonly kind: 'sent'; readonly receipt: SnapshotReceipt }> {
  const part = { id: randomUUID(), offset: 0, data: new Uint8Array(), more: true, ...options };
  try {
    await client.restore(part);
  } catch (thrown) {
    const error = errorFrom(thrown);
    if (error.code === codes.unsupportedOperation) return { kind: 'not-offered' };
    if (error.code === codes.clientForbidden) return { kind: 'refused', error };
    throw thrown;
  }

  let offset = 0;
  for await (const data of partsOf(context, source)) {
    await client.restore({ ...part, offset, data });
    offset += data.length;
  }
  try {
    return { kind: 'sent', receipt: await client.restore({ ...part, offset, more: isCheck }) };
  } catch (thrown) {
    const error = errorFrom(thrown);
    if (error.code === codes.unsupportedOperation) return { kind: 'refused', error };
    throw thrown;
  }
}

/** Yields a verified file in the parts that a node takes. */
export async function* partsOf(context: Context, { input, head, entries, sha256 }: Source): AsyncGenerator<Uint8Array> {
  const progress = progressOf(context, 'Sent', () => head, entries);
  let buffered = '';
  let lastLine = '';
  let lines = 0;
  for await (const line of linesIn(context, input)) {
    buffered += `${line}\n`;
    lastLine = line;
    progress(Math.min(lines, entries));
    lines++;
    if (buffered.length < PART_BYTES) continue;
    yield* cut(buffered);
    buffered = '';
  }
  if (!lastLine.includes(sha256))
    throw new HyperSyncError(codes.snapshotCorrupt, `The snapshot ${input.name} was replaced while it was being read.`);
  yield* cut(buffered);
}

function* cut(text: string): Generator<Uint8Array> {
  const bytes = Buffer.from(text);
  for (let at = 0; at < bytes.length; at += PART_BYTES) yield bytes.subarray(at, at + PART_BYTES);
}
