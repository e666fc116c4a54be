import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { type Client, type Keys, type ListOptions, type ReceiptOptions } from '@hypersync/client';
import { usageError, type Context } from '../../context.ts';
import { withClient } from '../../remote/client.ts';
import { keyInLine, quoted } from '../../escape.ts';
import type { Reporter } from '../../report.ts';
import { comparisonFailed, printValues, type ReadFlags } from '../data.ts';
import {
  optionalInteger,
  positiveInteger,
  shownReceipt,
  timeoutOf,
  writeOptionsOf,
  type TimedFlags,
  type WriteFlags,
} from './flags.ts';
import { entryJson, entryLines, keysCounted, keyText } from './format.ts';

export interface ReadKeysFlags extends ReadFlags {
  readonly prefix?: boolean;
  readonly keysOnly?: boolean;
  readonly count?: boolean;
  readonly limit?: string;
  readonly revision?: string;
}

/** Lists or counts the keys with a prefix, or reads one key at an earlier revision. */
export async function readKeys(context: Context, flags: ReadKeysFlags, key: string): Promise<number> {
  const { prefix = false, keysOnly = false, count = false, level } = flags;
  if (!prefix && (keysOnly || count || flags.limit !== undefined))
    throw usageError('--keys-only, --count and --limit require --prefix.');
  const options = {
    ...timeoutOf(flags),
    level,
    keysOnly,
    limit: optionalInteger(flags.limit, '--limit'),
    revision: optionalInteger(flags.revision, '--revision'),
  };
  if (!prefix) return withClient(context, flags, (client) => readEarlier(context, client, key, flags, options));
  const print = count ? printCount : printPages;
  const checkEmpty = (): void => {
    const message = `No key starts with ${quoted(Buffer.from(key))}.`;
    if (flags.failIfMissing === true) throw new HyperSyncError(codes.keyHasNoValue, message, { details: { key } });
  };
  await withClient(context, flags, (client) =>
    print(context.report, client, { keys: { prefix: key }, options, checkEmpty }),
  );
  return 0;
}

interface Selection {
  readonly keys: Keys;
  readonly options: ListOptions;
  /** Called before anything is printed if there are no keys. It throws if that is an error. */
  readonly checkEmpty: () => void;
}

async function printCount(report: Reporter, client: Client, { keys, options, checkEmpty }: Selection): Promise<void> {
  const { keysOnly: _keysOnly, limit: _limit, ...read } = options;
  const { count, revision } = await client.kv.count(keys, read);
  if (count === 0) checkEmpty();
  report.result({ schemaVersion: 1, kind: 'key-count', count, revision }, String(count));
}

/** Prints each page as it arrives, because the range may be larger than memory. */
async function printPages(report: Reporter, client: Client, { keys, options, checkEmpty }: Selection): Promise<void> {
  const { keysOnly = false } = options;
  let isCut = false;
  for await (const { entries, more, revision } of client.kv.pages(keys, options)) {
    if (entries.length === 0 && !isCut) checkEmpty();
    const lines = entries.map((entry) => (keysOnly ? keyText(entry.key.bytes) : entryLines(entry)));
    const page = { entries: entries.map((entry) => entryJson(entry, keysOnly)), more, revision };
    report.item({ schemaVersion: 1, kind: 'key-page', ...page }, lines.join('\n'));
    isCut = more;
  }
  if (isCut && report.form === 'text') report.note('There are more keys than --limit.');
}

async function readEarlier(
  context: Context,
  client: Client,
  key: string,
  flags: ReadFlags,
  options: ListOptions,
): Promise<number> {
  const { entries, revision } = await client.kv.list(key, options);
  const page = { entries: entries.map((entry) => entryJson(entry)), more: false, revision };
  const values = entries.map(({ value }) => value.bytes);
  return printValues(context, flags, { key, values }, { schemaVersion: 1, kind: 'key-page', ...page });
}

export interface DeleteFlags extends WriteFlags {
  readonly prefix?: boolean;
  readonly all?: boolean;
  readonly expected?: string;
}

interface Deletion {
  readonly deleted: number | null;
  readonly revision: number;
  readonly receipt?: Uint8Array;
}

/** Deletes a key, the keys with a prefix, or all keys. */
export async function deleteKeys(context: Context, flags: DeleteFlags, key: string | undefined): Promise<number> {
  const { prefix = false, all = false, expected } = flags;
  if (all === (key !== undefined)) throw usageError('Give a key, a prefix with --prefix, or --all.');
  // An unset shell variable must not delete everything.
  if (prefix && key === '')
    throw usageError('The prefix is empty.', 'To delete every key, run hypersync delete --all.');
  const options = writeOptionsOf(flags);
  const { receipt: bytes, ...outcome } = await withClient(context, flags, (client): Promise<Deletion> => {
    if (key === undefined) return client.kv.delete({ all: true }, options);
    if (prefix) return client.kv.delete({ prefix: key }, options);
    return expected === undefined ? deleteOne(client, key, options) : deleteIfHolding(client, key, expected, options);
  });
  const what = outcome.deleted === null ? keyInLine(key ?? '') : keysCounted(outcome.deleted);
  const [receipt, line] = shownReceipt(bytes);
  context.report.result({ schemaVersion: 1, kind: 'deletion', ...outcome, ...receipt }, `deleted: ${what}${line}`);
  return 0;
}

async function deleteIfHolding(
  client: Client,
  key: string,
  expected: string,
  options: ReceiptOptions,
): Promise<Deletion> {
  const { success, current, ...deletion } = await client.kv.delete(key, { ...options, expected });
  if (success === false) throw comparisonFailed(key, current);
  return deletion;
}

/** Without the built-in store a single key can still be deleted, but it is not known whether it existed. */
async function deleteOne(client: Client, key: string, options: ReceiptOptions): Promise<Deletion> {
  try {
    return await client.kv.delete(key, options);
  } catch (error) {
    if (errorFrom(error).code !== codes.unsupportedOperation || options.receipt) throw error;
    await client.delete(key, options);
    return { deleted: null, revision: 0 };
  }
}

/** Discards the history before a revision. */
export async function compact(context: Context, flags: TimedFlags, text: string): Promise<number> {
  const compactRevision = positiveInteger(text, 'The revision');
  const options = timeoutOf(flags);
  const { revision } = await withClient(context, flags, (client) => client.kv.compact(compactRevision, options));
  const body = { schemaVersion: 1, kind: 'compaction', compactRevision, revision } as const;
  context.report.result(body, `compacted: the history before revision ${compactRevision}`);
  return 0;
}
