/** @file Checks that a call does not ignore any of its options. */
import type { RequestOptions } from '../store-access.ts';
import { invalidArgument, kindOf, quoted, warnOnce } from './complaints.ts';

/** The options that every request takes. */
export const COMMON_OPTIONS: readonly string[] = ['timeoutMs', 'signal', 'onOutage', 'onRecovery'];

const TTL = 'kv.put, lock and campaign take ttlSeconds, and personalData.put takes retainSeconds.';
const PER_REQUEST = 'Pass it to the call that sends the request, such as commit or campaign.';

/** The options without which a write would do something else than its caller meant, and where each belongs. */
const ESSENTIAL: ReadonlyMap<string, string> = new Map([
  ['expected', 'kv.put, kv.delete, propose and delete take it. A transaction takes conditions in if().'],
  ['revision', 'To write only an unchanged key, use a transaction with compare.modRevision.'],
  ['context', 'Only client.crdt and client.siblings take a context.'],
  ['lease', "kv.put and op.put take a lease, and update keeps the key's own. A lock grants its own."],
  ['keepLease', "kv.put and op.put take lease: 'keep'."],
  ['ttl', TTL],
  ['ttlMs', TTL],
  ['ttlSeconds', TTL],
  ['retainSeconds', TTL],
  ['timeoutMs', PER_REQUEST],
  ['signal', PER_REQUEST],
]);

/** Describes the options of a call. */
export interface Signature {
  /** The call as a program spells it, such as `kv.put`. */
  readonly name: string;
  readonly options: readonly string[];
  readonly isWrite: boolean;
}

/** Describes a call that changes nothing, and takes these options besides the common ones. */
export function query(name: string, ...options: readonly string[]): Signature {
  return { name, options: [...options, ...COMMON_OPTIONS], isWrite: false };
}

/** Like {@link query}, for a call that writes. */
export function command(name: string, ...options: readonly string[]): Signature {
  return { ...query(name, ...options), isWrite: true };
}

/**
 * Checks the options of a call, and returns those that its requests take. An unknown option only gives a warning,
 * because released programs may pass one.
 * @throws HS-2406 if an option has the wrong type, or if a write was given a condition, lease, TTL or timeout that it
 * cannot honor.
 */
export function checkOptions(signature: Signature, options: object): RequestOptions {
  if (!isRecord(options)) {
    const message = `The options of ${signature.name} must be an object, not ${kindOf(options)}.`;
    if (signature.isWrite) throw invalidArgument(message, `Its options are: ${listOf(signature)}.`);
    warnOnce(message);
    return {};
  }
  for (const name in options) if (!signature.options.includes(name)) reportUnknown(signature, name, options[name]);
  const { timeoutMs, signal, onOutage, onRecovery, level } = options as RequestOptions;
  if (timeoutMs != null && (typeof timeoutMs !== 'number' || Number.isNaN(timeoutMs)))
    throw wrongType(signature, 'timeoutMs', 'a number of milliseconds');
  if (signal != null && typeof signal.throwIfAborted !== 'function')
    throw wrongType(signature, 'signal', 'an AbortSignal');
  if (onOutage != null && typeof onOutage !== 'function') throw wrongType(signature, 'onOutage', 'a function');
  if (onRecovery != null && typeof onRecovery !== 'function') throw wrongType(signature, 'onRecovery', 'a function');
  return {
    timeoutMs: timeoutMs ?? undefined,
    signal: signal ?? undefined,
    onOutage,
    onRecovery,
    level: signature.options.includes('level') ? level : undefined,
  };
}

/** A lease, a lock or a signal in the place of the options is a mistake, although it is an object. */
function isRecord(options: unknown): options is Readonly<Record<string, unknown>> {
  return typeof options === 'object' && options !== null && !('remainingMs' in options || 'aborted' in options);
}

function reportUnknown(signature: Signature, name: string, value: unknown): void {
  // An `expected` that is undefined is the condition that the key does not exist.
  if (value === undefined && name !== 'expected') return;
  const message = `${signature.name} has no option ${quoted(name)}.`;
  const hint = signature.isWrite ? ESSENTIAL.get(name) : undefined;
  if (hint !== undefined) throw invalidArgument(message, hint);
  warnOnce(`${message} It is ignored. Its options are: ${listOf(signature)}.`);
}

function wrongType({ name }: Signature, option: string, type: string): Error {
  return invalidArgument(`The option ${option} of ${name} must be ${type}.`, 'Correct the option, or leave it out.');
}

const listOf = ({ options }: Signature): string => options.join(', ') || 'none';
