/**
 * @file The prelude: trusted code that runs inside the sandbox realm before the plugin. It hardens the realm and is
 * then the plugin's only caller. It decodes requests that the host puts into `inbox` and encodes the plugin's replies
 * into `outbox`. The host exchanges only numbers and bytes with it, and never inspects an object that the plugin
 * created.
 */
import { MAX_REPLY_BYTES } from '@hypersync/base/limits';
import { AbiWriter, type MechanismPlugin } from '@hypersync/interface';
import { BUFFERS_PER_BYTE, limitFor, MAX_BUFFERS_PER_CALL, MAX_SAVED_BUFFERS, REPLY } from '../abi.ts';
import { CheckFailure, messageOf } from './check/failure.ts';
import { Dispatcher } from './dispatcher.ts';
import { harden } from './harden.ts';
import { refill, unused } from './metered-memory.ts';

const NativeBytes = Uint8Array;
const writer = new AbiWriter(MAX_REPLY_BYTES, 64 * 1024);
const DEFAULT_INBOX_BYTES = 64 * 1024;
/** An inbox larger than this is released after one request. */
const MAX_KEPT_INBOX_BYTES = 4 * 1024 * 1024;
let request = new NativeBytes(DEFAULT_INBOX_BYTES);
let dispatcher: Dispatcher | null = null;
/** Allocation credit carried over from earlier calls, in bytes. */
let credit = 0;
let maxCredit = MAX_SAVED_BUFFERS;
let lastThrown: unknown;

export let inbox: ArrayBuffer = request.buffer;
export let outbox: ArrayBuffer = writer.buffer;

/** See `PreludeExports.reserve`. */
export function reserve(bytes: number): number {
  try {
    if (bytes > request.length) useInbox(bytes);
    return request.length;
  } catch {
    // No exception may leave the sandbox. The host sees that the inbox is too small.
    return -1;
  }
}

/** See `PreludeExports.adopt`. */
export function adopt(namespace: object, previous?: object): number {
  try {
    dispatcher = new Dispatcher(pluginOf(namespace), previous === undefined ? null : pluginOf(previous));
    return 0;
  } catch {
    // No exception may leave the sandbox. The host reports that the default export is unusable.
    return -1;
  }
}

function pluginOf(namespace: object): MechanismPlugin {
  const offered = (namespace as { default?: unknown }).default;
  if (typeof offered !== 'object' || offered === null) throw new TypeError('no default export');
  return offered as MechanismPlugin;
}

/** See `PreludeExports.takeThrown`. */
export function takeThrown(): unknown {
  const thrown = lastThrown;
  lastThrown = undefined;
  return thrown;
}

/**
 * Writes an error reply for a thrown value. It is used for errors during the plugin's evaluation, which only the host
 * can catch.
 */
export function explain(thrown: unknown): number {
  return errorReply(REPLY.threw, thrown);
}

/** See `PreludeExports.call`. */
export function call(operation: number, length: number): number {
  try {
    writer.reset();
    writer.byte(REPLY.ok);
    maxCredit = limitFor(maxCredit, length);
    credit = Math.min(maxCredit, credit + BUFFERS_PER_BYTE * length);
    refill(MAX_BUFFERS_PER_CALL + credit);
    if (dispatcher === null) throw new TypeError('no plugin is loaded');
    const answer = dispatcher.dispatch(operation, new NativeBytes(request.buffer, 0, length));
    try {
      answer(writer);
    } catch (thrown) {
      return errorReply(REPLY.broke, thrown);
    }
    outbox = writer.buffer;
    return writer.length;
  } catch (thrown) {
    return errorReply(kindOf(thrown), thrown);
  } finally {
    credit = Math.min(credit, unused());
    if (request.length > MAX_KEPT_INBOX_BYTES) useInbox(DEFAULT_INBOX_BYTES);
  }
}

function kindOf(thrown: unknown): number {
  try {
    if (thrown instanceof CheckFailure) return REPLY.failed;
    return thrown instanceof Error && thrown.name === 'InvariantError' ? REPLY.invariant : REPLY.threw;
  } catch {
    // The value has a getter or a proxy trap that throws.
    return REPLY.threw;
  }
}

function useInbox(bytes: number): void {
  request = new NativeBytes(bytes);
  inbox = request.buffer;
}

function errorReply(how: number, thrown: unknown): number {
  try {
    writer.reset();
    writer.byte(how);
    writer.text(messageOf(thrown));
    lastThrown = how === REPLY.failed ? (thrown as CheckFailure).cause : thrown;
    outbox = writer.buffer;
    return writer.length;
  } catch {
    // No exception may leave the sandbox. The host reports that the plugin gave no reply.
    return -1;
  }
}

harden();
// Evaluating the plugin is not a call, so it needs its own allocation budget.
refill(MAX_BUFFERS_PER_CALL);
