/** @file Parses the flags and arguments that the commands for keys share. */
import { LIMITS } from '@hypersync/base';
import { narrowLeaseId, type ReceiptKind } from '@hypersync/kv-model';
import { integerFlag, secondsFlag, timeoutFlag, usageError } from '../../context.ts';
import type { NodeFlags } from '../../remote/endpoints.ts';

export interface TimedFlags extends NodeFlags {
  readonly timeout?: string;
}

/** Turns `--timeout` into the options of a client request. */
export function timeoutOf(flags: TimedFlags): { readonly timeoutMs?: number } {
  return flags.timeout === undefined ? {} : { timeoutMs: timeoutFlag(flags.timeout, '--timeout') };
}

export interface WriteFlags extends TimedFlags {
  readonly receipt?: true;
  readonly multiSigned?: true;
}

/** Turns `--timeout`, `--receipt` and `--multi-signed` into the options of a write. */
export function writeOptionsOf(flags: WriteFlags): { readonly timeoutMs?: number; readonly receipt?: ReceiptKind } {
  const receipt = flags.multiSigned === true ? 'multi-signed' : flags.receipt;
  return { ...timeoutOf(flags), ...(receipt && { receipt }) };
}

/** Returns the field of a result that holds a receipt, and the line that shows it. Both are empty without one. */
export function shownReceipt(bytes: Uint8Array | undefined): readonly [{ readonly receipt?: string }, string] {
  const receipt = bytes && Buffer.from(bytes).toString('base64');
  return receipt === undefined ? [{}, ''] : [{ receipt }, `\nreceipt: ${receipt}`];
}

/** Parses a revision, a lease ID or a limit. */
export function positiveInteger(text: string, name: string): number {
  return integerFlag(text, name, { most: Number.MAX_SAFE_INTEGER });
}

/** Parses a lease ID. The error for one that only the etcd API knows names the ID to use instead. */
export function leaseIdOf(text: string, name = 'The lease ID'): number {
  // etcdctl prints 16 hexadecimal digits.
  const isHex = /^(?=0|.*[a-f])[\da-f]{16}$/.test(text);
  const decimal = /^\d{16,19}$/.test(text) ? text : '0';
  const id = BigInt(isHex ? `0x${text}` : decimal);
  if ((isHex || id > Number.MAX_SAFE_INTEGER) && id === BigInt.asIntN(64, id))
    throw usageError(`Lease ${text} of the etcd API has the ID ${narrowLeaseId(id)} here.`);
  return positiveInteger(text, name);
}

/** Parses a flag as a positive integer, if the flag is given. */
export function optionalInteger(text: string | undefined, name: string): number | undefined {
  return text === undefined ? undefined : positiveInteger(text, name);
}

/** Parses a lease's time to live into seconds. */
export function ttlOf(text: string, name: string): number {
  return secondsFlag(text, name, { most: LIMITS.leaseSeconds });
}
