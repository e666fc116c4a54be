import { bytesToJson, codes, HyperSyncError, LIMITS } from '@hypersync/base';
import { type Client, type ReceiptOptions, type Value } from '@hypersync/client';
import type { ReadLevel } from '@hypersync/interface';
import { usageError, type Context } from '../context.ts';
import { withClient } from '../remote/client.ts';
import { forTerminal, keyInLine, quoted, valueInLine } from '../escape.ts';
import { allOf } from '../remote/read-stream.ts';
import type { Result } from '../report.ts';
import { leaseIdOf, shownReceipt, timeoutOf, writeOptionsOf, type TimedFlags, type WriteFlags } from './store/flags.ts';
import { typedJson } from './store/format.ts';

export interface PutFlags extends WriteFlags {
  readonly expected?: string;
  readonly ifAbsent?: boolean;
  readonly lease?: string;
}

/** Writes a value and waits until the cluster has agreed on it. `-` reads it from standard input. */
export async function put(context: Context, flags: PutFlags, [key, value]: readonly string[]): Promise<number> {
  if (key === undefined || value === undefined)
    throw usageError('A key and a value are required, for example: hypersync put color blue');
  const { stdin } = context.environment;
  const lease = flags.lease === undefined ? undefined : leaseIdOf(flags.lease, '--lease');
  const common = writeOptionsOf(flags);
  const expected = flags.ifAbsent === true || flags.expected === '' ? null : flags.expected;
  const {
    result: body,
    answer,
    line,
  } = await withClient(context, flags, async (client) => {
    const wanted = value === '-' ? await allOf(stdin(), LIMITS.storeRequestBytes, 'Standard input') : value;
    const attempt = (condition: Pick<Write['options'], 'expected'>): Promise<Outcome> => {
      const write = { key, value: wanted, options: { ...common, ...condition } };
      return lease === undefined ? writePlain(client, write) : writeLeased(client, write, lease);
    };
    let outcome = await attempt(expected === undefined ? {} : { expected });
    // `get` prints the same for an empty value as for none, so `--expected ''` matches both. Scripts claim a
    // key with `put KEY '' --expected ''`, which must still succeed only once.
    if (flags.expected === '' && wanted.length > 0 && !outcome.isWritten && outcome.current?.bytes.length === 0)
      outcome = await attempt({ expected: '' });
    if (outcome.isWritten) return outcome;
    throw flags.ifAbsent === true ? keyExists(key, outcome.current) : comparisonFailed(key, outcome.current);
  });
  const shown = value === '-' ? '(standard input)' : valueInLine(Buffer.from(value));
  const answered = answer === undefined ? '' : `\nresult: ${valueInLine(Buffer.from(answer.bytes))}`;
  context.report.result(body, `decided: ${keyInLine(key)} = ${shown}${answered}${line}`);
  return 0;
}

interface Write {
  readonly key: string;
  readonly value: string | Uint8Array;
  readonly options: ReceiptOptions & { readonly expected?: string | null };
}

/** What a key held when a comparison failed: null for no value, and undefined if the node did not say. */
type Current = Value | null | undefined;

type Outcome =
  | { readonly isWritten: true; readonly result: Result; readonly answer?: Value | undefined; readonly line: string }
  | { readonly isWritten: false; readonly current: Current };

async function writePlain(client: Client, { key, value, options }: Write): Promise<Outcome> {
  const written = await client.propose(key, value, options);
  const { success, position, node } = written;
  if (!success) return { isWritten: false, current: written.current };
  const certificate = Buffer.from(written.certificate).toString('base64');
  const result = { schemaVersion: 1, kind: 'proposal', key, position, certificate, node } as const;
  const answer = written.result;
  const [, line] = shownReceipt(options.receipt ? written.certificate : undefined);
  return { isWritten: true, result: { ...result, ...(answer && { result: answer.toJSON() }) }, answer, line };
}

async function writeLeased(client: Client, { key, value, options }: Write, lease: number): Promise<Outcome> {
  const { success, current, revision, receipt: bytes } = await client.kv.put(key, value, { ...options, lease });
  if (success === false) return { isWritten: false, current };
  const [receipt, line] = shownReceipt(bytes);
  return {
    isWritten: true,
    result: { schemaVersion: 1, kind: 'leased-write', key, lease, revision, ...receipt },
    line,
  };
}

/** How much of a value an error message shows, in bytes. The error's details have all of it. */
const SHOWN_BYTES = 200;

function keyExists(key: string, current: Current): HyperSyncError {
  return new HyperSyncError(codes.operationRejected, `Key ${JSON.stringify(key)} already has a value.`, {
    hint: 'Nothing was changed. To replace the value, leave out --if-absent.',
    details: current == null ? {} : { current: bytesToJson(current.bytes) },
  });
}

/** Returns the error for a key that does not hold the value given with `--expected`. */
export function comparisonFailed(key: string, current: Current): HyperSyncError {
  const message = `Key ${JSON.stringify(key)} does not hold the --expected value.`;
  if (current === undefined) {
    const hint = 'Nothing was changed. Run hypersync get to see the current value.';
    return new HyperSyncError(codes.operationRejected, message, { hint });
  }
  return new HyperSyncError(codes.operationRejected, `${message} It ${describeValue(current)}.`, {
    hint: 'Nothing was changed. If the write still applies, run it again with the current value as --expected.',
    details: { current: current && bytesToJson(current.bytes) },
  });
}

function describeValue(value: Value | null): string {
  if (value === null) return 'has no value';
  const { bytes } = value;
  if (bytes.length <= SHOWN_BYTES) return `holds ${quoted(bytes)}`;
  return `holds ${bytes.length} bytes that start with ${quoted(bytes.subarray(0, SHOWN_BYTES))}`;
}

export interface ReadFlags extends TimedFlags {
  readonly level?: ReadLevel;
  readonly failIfMissing?: boolean;
}

/** Prints the current value of a key. */
export async function get(context: Context, flags: ReadFlags, key: string): Promise<number> {
  const { level } = flags;
  const options = { ...timeoutOf(flags), ...(level === undefined ? {} : { level }) };
  const found = await withClient(context, flags, (client) => client.read(key, options));
  const { position, node, typed } = found;
  const values = found.values.map(({ bytes }) => bytes);
  const body = { schemaVersion: 1, kind: 'reading', key, values: values.map(bytesToJson), position, node } as const;
  if (typed === undefined) return printValues(context, flags, { key, values }, body);

  const isTerminal = context.environment.stdout.isTTY === true;
  if (!isTerminal && context.report.form === 'text')
    context.report.note(
      'This is a typed value in its binary encoding. Use --output json or --prefix to get it as text.',
    );
  const shown = isTerminal ? typed.map(({ value }) => value.bytes) : values;
  return printValues(context, flags, { key, values: shown }, { ...body, typed: typed.map(typedJson) });
}

/**
 * Prints the value of a key: escaped on a terminal, and otherwise exactly as stored.
 * @throws HS-2019 if a pipe or file would get several siblings, which a script would take for one value.
 */
export function printValues(
  { report, environment }: Context,
  flags: ReadFlags,
  { key, values }: { readonly key: string; readonly values: readonly Uint8Array[] },
  body: Result,
): number {
  const missing = `Key ${quoted(Buffer.from(key))} has no value.`;
  if (values.length === 0 && flags.failIfMissing === true)
    throw new HyperSyncError(codes.keyHasNoValue, missing, { details: { key } });
  const isTerminal = environment.stdout.isTTY === true;
  const concurrent = `Concurrent writes left ${values.length} values.`;
  const advice = 'Use --output json to tell them apart.';
  if (values.length > 1 && report.form === 'text' && !isTerminal)
    throw new HyperSyncError(codes.unsupportedOperation, `${concurrent} A pipe or file takes only one.`, {
      hint: advice,
    });
  report.result(body, isTerminal ? values.map(forTerminal).join('\n') : Buffer.concat(values));
  if (values.length === 0) report.note(missing);
  if (values.length > 1 && report.form === 'text') report.note(`${concurrent} ${advice}`);
  return 0;
}
