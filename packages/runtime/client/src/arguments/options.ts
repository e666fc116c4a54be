/** @file Checks that a call does not ignore any of its options. */
import { checkOptions, kindOf, type OptionAdvice, type OptionRules } from '@hypersync/base/options';
import type { CommandOptions, ReceiptOptions, RequestOptions } from '../store-access.ts';
import { invalidArgument } from './complaints.ts';

/** The options that every request takes. */
export const COMMAND: OptionRules<CommandOptions> = {
  timeoutMs: 'positive?',
  signal: 'signal?',
  onOutage: 'function?',
  onRecovery: 'function?',
};

/** The options of a request that reads. The node checks the level, which depends on its mechanism. */
export const QUERY: OptionRules<RequestOptions> = { level: 'string?', ...COMMAND };

/** The options of a write that can return a receipt. */
export const RECEIPT: OptionRules<ReceiptOptions> = { receipt: [true, false, 'multi-signed', undefined], ...COMMAND };

const TTL = 'kv.put, lock, campaign and agreement.submit take ttlSeconds, and personalData.put takes retainSeconds.';
const PER_REQUEST = 'Pass it to the call that sends the request, such as commit or campaign.';

/** The options that other calls, REST or the command line have. */
const ADVICE: OptionAdvice = {
  expected: 'kv.put, kv.delete, propose and delete take it. A transaction takes conditions in if().',
  ifAbsent: 'To write only a key that does not exist, pass expected: null to kv.put.',
  revision: 'kv.get and kv.list read an earlier revision. To write only an unchanged key, use compare.modRevision.',
  context: 'Only client.crdt and client.siblings take a context.',
  lease: "kv.put and op.put take a lease, and update keeps the key's own. A lock grants its own.",
  keepLease: "kv.put and op.put take lease: 'keep'.",
  receipt: 'kv.put, kv.delete, commit, propose and submit take it.',
  ttl: TTL,
  ttlMs: TTL,
  ttlSeconds: TTL,
  retainSeconds: TTL,
  timeoutMs: PER_REQUEST,
  signal: PER_REQUEST,
};

/**
 * Checks the options of a call, and returns those that its requests take.
 * @throws HS-2406 if an option is unknown or of the wrong kind.
 */
export function checkCallOptions(
  call: string,
  options: object,
  rules: object = COMMAND,
): RequestOptions & ReceiptOptions {
  // A lease or a lock in the place of the options would be reported by one of its properties.
  if (typeof options === 'object' && options !== null && 'remainingMs' in options)
    throw invalidArgument(`The options of ${call} cannot be ${kindOf(options)}.`, ADVICE['lease']!);
  checkOptions(call, options, rules, ADVICE);
  // An `expected` that is undefined is the condition that the key does not exist.
  if ('expected' in options && !('expected' in rules))
    throw invalidArgument(`${call} has no option "expected".`, ADVICE['expected']!);
  const { timeoutMs, signal, onOutage, onRecovery, level, receipt } = options as RequestOptions & ReceiptOptions;
  const common = { timeoutMs, signal, onOutage, onRecovery, level };
  return receipt ? { ...common, receipt } : common;
}
