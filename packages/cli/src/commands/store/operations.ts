import { createReadStream } from 'node:fs';
import { codes, fromUtf8, HyperSyncError, isHyperSyncError, LIMITS, type JsonObject } from '@hypersync/base';
import type { OperationSpec } from '@hypersync/interface';
import { parseOperationInput, unknownOperation, type OperationList } from '@hypersync/kv-model';
import { absolute, usageError, type Context } from '../../context.ts';
import { oneLine } from '../../escape.ts';
import { withClient } from '../../remote/client.ts';
import { allOf } from '../../remote/read-stream.ts';
import { table, type Result } from '../../report.ts';
import { timeoutOf, type TimedFlags } from './flags.ts';
import { describeFields, parseFields } from './operation-fields.ts';

export interface CallFlags extends TimedFlags {
  readonly input?: string;
  readonly follow?: boolean;
}

/** Lists the running mechanism's own operations, or describes one. */
export async function operations(context: Context, flags: TimedFlags, name: string | undefined): Promise<number> {
  const options = timeoutOf(flags);
  const list = await withClient(context, flags, (client) => client.operations(options));
  const body = { schemaVersion: 1, kind: 'operations', ...list } as const;
  if (name === undefined) context.report.result(body, listText(list));
  else {
    const operation = requireOperation(list, name);
    context.report.result({ ...body, operations: [operation] }, operationText(operation));
  }
  return 0;
}

/** Calls an operation and prints its output. With --follow, it prints a stream's outputs until it is interrupted. */
export async function call(
  context: Context,
  flags: CallFlags,
  [name = '', ...fields]: readonly string[],
): Promise<number> {
  if (flags.input !== undefined && fields.length > 0) throw usageError('Give either fields or --input, not both.');
  const { report, environment } = context;
  const options = { ...timeoutOf(flags), signal: environment.interrupted };
  const given = flags.input === undefined ? null : await readInput(context, flags.input);
  const resultOf = (output: JsonObject): Result => ({ schemaVersion: 1, kind: 'call', name, output });
  await withClient(context, flags, async (client) => {
    const input = given ?? parseFields(requireOperation(await client.operations(options), name).input, fields);
    if (flags.follow === true) {
      for await (const output of client.follow(name, input, options))
        report.item(resultOf(output), jsonText(output, 0));
    } else {
      const output = await client.call(name, input, options);
      report.result(resultOf(output), jsonText(output, 2));
    }
  });
  return 0;
}

/** Also escapes the control characters that `JSON.stringify` would pass to a terminal. */
function jsonText(output: JsonObject, indent: number): string {
  const escape = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  return JSON.stringify(output, null, indent).replaceAll(/[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g, escape);
}

function requireOperation(list: OperationList, name: string): OperationSpec {
  const operation = list.operations.find((one) => one.name === name);
  if (operation === undefined) throw unknownOperation(list, name);
  return operation;
}

async function readInput(context: Context, file: string): Promise<JsonObject> {
  return parseOperationInput(await readInputText(context, file, LIMITS.operationInputBytes));
}

/** Reads a file, or standard input for `-`. */
export async function readInputText({ environment }: Context, file: string, maxBytes: number): Promise<string> {
  const source = file === '-' ? 'Standard input' : absolute(environment, file);
  try {
    const chunks = file === '-' ? environment.stdin() : createReadStream(source);
    return fromUtf8(await allOf(chunks, maxBytes, source));
  } catch (cause) {
    if (isHyperSyncError(cause)) throw cause;
    throw new HyperSyncError(codes.fileUnreadable, `${source} cannot be read: ${(cause as Error).message}.`, { cause });
  }
}

function listText(list: OperationList): string {
  if (list.operations.length === 0) return `Mechanism "${list.mechanism}" has no operations of its own.`;
  return table(list.operations.map(({ name, access, summary }) => [name, access, oneLine(summary)]));
}

function operationText({ summary, access, featureVersion, follows, input, output }: OperationSpec): string {
  const version = featureVersion === undefined ? '' : `, and feature version ${featureVersion}`;
  const stream = follows === true ? ' Use --follow to keep reading.' : '';
  const section = (title: string, schema: JsonObject): string => {
    const rows = describeFields(schema);
    return rows.length === 0 ? `${title}: no fields` : `${title}:\n${table(rows)}`;
  };
  const head = `${oneLine(summary)}\nIt needs the right to ${access}${version}.${stream}`;
  return [head, section('Input', input), section('Output', output)].join('\n\n');
}
