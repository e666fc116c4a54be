import { bytesToJson, codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { verifyReceipt, type ReceiptClaim } from '@hypersync/client';
import { absolute, usageError, type Context } from '../../context.ts';
import { oneLine } from '../../escape.ts';
import { readInputText } from './operations.ts';

export interface ReceiptFlags {
  readonly record: string;
  readonly key?: string;
  readonly value?: string;
  readonly deleted?: true;
  readonly expected?: string;
  readonly ifAbsent?: true;
  readonly acceptFailed?: true;
  readonly members?: string;
}

/** A receipt may contain the largest request, in base64, beside the response to it. */
const MAX_INPUT_BYTES = 6 * LIMITS.storeRequestBytes;
/** The export of the longest history that a cluster keeps. */
const MAX_RECORD_BYTES = 64 * LIMITS.epochHistoryBytes;

/** Checks a receipt against a trusted record of the cluster, and prints what it proves. */
export async function verifyReceiptFile(context: Context, flags: ReceiptFlags, file = '-'): Promise<number> {
  const { environment, report } = context;
  const write = writeOf(flags);
  const record = readUserText(absolute(environment, flags.record), MAX_RECORD_BYTES);
  const text =
    file === '-'
      ? await readInputText(context, file, MAX_INPUT_BYTES)
      : readUserText(absolute(environment, file), MAX_INPUT_BYTES);
  const { readMemberKeys } = await import('@hypersync/server/multisig');
  const { request, result, ...proven } = verifyReceipt({
    record,
    receipt: receiptIn(text),
    acceptFailed: flags.acceptFailed === true,
    ...(write && { write }),
    ...(flags.members !== undefined && { mlDsaKeys: readMemberKeys(absolute(environment, flags.members)) }),
  });
  const shown = asJson(request) as Record<string, unknown>;
  const { clusterId, position, tookEffect, comparisons = [] } = proven;
  const lines = [
    `The receipt is valid: cluster ${clusterId} applied this request as decision ${position.index} of epoch ${position.epoch}.`,
    oneLine(JSON.stringify(shown)),
    tookEffect ? 'It took effect.' : 'A comparison failed.',
    ...(comparisons.length > 1 ? [`Its transactions succeeded as follows, in order: ${comparisons.join(', ')}.`] : []),
    ...(result === undefined ? [] : [oneLine(`Its result was ${JSON.stringify(result)}.`)]),
  ];
  const body = { ...proven, request: shown, ...(result && { result: result.toJSON() }) };
  report.result({ schemaVersion: 1, kind: 'receipt-verification', ...body }, lines.join('\n'));
  return 0;
}

function writeOf({ key, value, deleted, expected, ifAbsent }: ReceiptFlags): ReceiptClaim['write'] {
  if ((key ?? value ?? deleted ?? expected ?? ifAbsent) === undefined) return undefined;
  if (key === undefined || (value ?? deleted) === undefined)
    throw usageError('To name the write, pass --key, and --value or --deleted.');
  const condition = ifAbsent === true ? { expected: null } : expected === undefined ? {} : { expected };
  return { key, value: value ?? null, ...condition };
}

/** Accepts a command's output as JSON or as text, a REST response, or the receipt alone in base64. */
function receiptIn(text: string): string {
  try {
    const json: unknown = JSON.parse(text);
    const receipt = isObject(json) ? (json['receipt'] ?? json['certificate']) : json;
    if (typeof receipt === 'string' && receipt !== '') return receipt;
    throw new HyperSyncError(codes.invalidReceipt, 'The input is JSON without a receipt or a certificate.');
  } catch (thrown) {
    if (!(thrown instanceof SyntaxError)) throw thrown;
    return /^receipt: (\S+)/m.exec(text)?.[1] ?? text;
  }
}

/** Converts the bytes in a request to text, and leaves out the options that are off. */
function asJson(value: unknown): unknown {
  if (value instanceof Uint8Array) return bytesToJson(value);
  if (Array.isArray(value)) return value.map(asJson);
  if (!isObject(value)) return value;
  const fields = Object.entries(value).filter(([name, one]) => Boolean(one) || name === 'operand');
  return Object.fromEntries(fields.map(([name, one]) => [name, asJson(one)]));
}
