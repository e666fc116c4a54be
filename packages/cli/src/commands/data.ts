import { bytesToJson, codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Value } from '@hypersync/client';
import type { ReadLevel } from '@hypersync/interface';
import { integerFlag, usageError, type Context } from '../context.ts';
import { withClient, type NodeFlags } from '../endpoints.ts';
import { forTerminal, keyInLine, quoted, valueInLine } from '../escape.ts';
import { allOf } from '../read-stream.ts';

export interface ProposeFlags extends NodeFlags {
  readonly expected?: string;
  readonly timeout: string;
}

/** Writes a value and waits until the cluster has agreed on it. `-` reads it from standard input. */
export async function propose(context: Context, flags: ProposeFlags, [key, value]: readonly string[]): Promise<number> {
  if (key === undefined || value === undefined)
    throw usageError('A key and a value are required, for example: hypersync propose color blue');
  const { expected } = flags;
  const { stdin } = context.environment;
  const timeoutMs = 1000 * integerFlag(flags.timeout, '--timeout');
  const options = { timeoutMs, ...(expected === undefined ? {} : { expected: expected === '' ? null : expected }) };
  const written = await withClient(context, flags, async (client) => {
    const wanted = value === '-' ? await allOf(stdin(), LIMITS.proposalBytes, 'Standard input') : value;
    return client.propose(key, wanted, options);
  });
  const { success, position, node } = written;
  if (!success) throw comparisonFailed(key, written.current);
  const certificate = Buffer.from(written.certificate).toString('base64');
  const body = { schemaVersion: 1, kind: 'proposal', key, position, certificate, node } as const;
  const shown = value === '-' ? '(standard input)' : valueInLine(Buffer.from(value));
  context.report.result(body, `decided: ${keyInLine(key)} = ${shown}`);
  return 0;
}

/** How much of a value an error message shows, in bytes. The error's details have all of it. */
const SHOWN_BYTES = 200;

function comparisonFailed(key: string, current: Value | null | undefined): HyperSyncError {
  const message = `Key ${JSON.stringify(key)} does not hold the --expected value.`;
  if (current === undefined) {
    const hint = 'Nothing was changed. Run hypersync read to see the current value.';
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

export interface ReadFlags extends NodeFlags {
  readonly level?: ReadLevel;
  readonly failIfMissing?: boolean;
  readonly timeout: string;
}

/**
 * Prints the value of a key: escaped on a terminal, and otherwise exactly as stored. If concurrent writes left
 * siblings, line feeds separate them.
 */
export async function read(context: Context, flags: ReadFlags, key: string): Promise<number> {
  const { level } = flags;
  const options = {
    timeoutMs: 1000 * integerFlag(flags.timeout, '--timeout'),
    ...(level === undefined ? {} : { level }),
  };
  const found = await withClient(context, flags, (client) => client.read(key, options));
  const { report, environment } = context;
  const { position, node } = found;
  const values = found.values.map(({ bytes }) => bytes);
  const missing = `Key ${quoted(Buffer.from(key))} has no value.`;
  if (values.length === 0 && flags.failIfMissing === true)
    throw new HyperSyncError(codes.keyHasNoValue, missing, { details: { key } });
  const body = { schemaVersion: 1, kind: 'reading', key, values: values.map(bytesToJson), position, node } as const;
  if (environment.stdout.isTTY === true) report.result(body, values.map(forTerminal).join('\n'));
  else report.result(body, Buffer.concat(values.flatMap((value) => [Buffer.from('\n'), value]).slice(1)));
  if (values.length === 0) report.note(missing);
  if (values.length > 1 && report.form === 'text')
    report.note(`Concurrent writes left ${values.length} values. Use --output json to tell them apart.`);
  return 0;
}
