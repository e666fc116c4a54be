/**
 * @file Runs inside the confined realm, before the plugin. Hardens the realm, then is the only thing that calls the plugin:
 * bytes are put into `inbox` by the host, decoded here, and what the plugin answers is encoded here into `outbox`. The host
 * calls functions from numbers to numbers and never touches an object that the plugin made.
 */
import { BorderWriter, type MechanismPlugin } from '@hypersync/interface';
import { BUFFERS_PER_BYTE, MAX_BUFFERS_PER_CALL, MAX_REPLY_BYTES, MAX_SAVED_BUFFERS, REPLY } from '../abi.ts';
import { Desk } from './dispatcher.ts';
import { harden } from './harden.ts';
import { refill, unused } from './metered-memory.ts';

const NativeBytes = Uint8Array;
const writer = new BorderWriter(MAX_REPLY_BYTES, 64 * 1024);
const USUAL_REQUEST = 64 * 1024;
/** A larger inbox than this is made for one request only. */
const KEPT_REQUEST = 4 * 1024 * 1024;
let request = new NativeBytes(USUAL_REQUEST);
let desk: Desk | null = null;
/** What the plugin may allocate beyond the share of a call. */
let saved = 0;

export let inbox: ArrayBuffer = request.buffer;
export let outbox: ArrayBuffer = writer.buffer;

export function reserve(bytes: number): number {
  try {
    if (bytes > request.length) useInbox(bytes);
    return request.length;
  } catch {
    return -1;
  }
}

export function adopt(namespace: object): number {
  try {
    const offered = (namespace as { default?: unknown }).default;
    if (typeof offered !== 'object' || offered === null) return -1;
    desk = new Desk(offered as MechanismPlugin);
    return 0;
  } catch {
    return -1;
  }
}

/** What a value that the plugin threw says: for errors of its evaluation, which only the host sees happen. */
export function explain(thrown: unknown): number {
  return refuse(REPLY.threw, thrown);
}

export function call(operation: number, length: number): number {
  try {
    writer.reset();
    writer.byte(REPLY.ok);
    saved = Math.min(MAX_SAVED_BUFFERS, saved + BUFFERS_PER_BYTE * length);
    refill(MAX_BUFFERS_PER_CALL + saved);
    if (desk === null) throw new TypeError('no plugin');
    const answer = desk.ask(operation, new NativeBytes(request.buffer, 0, length));
    try {
      answer(writer);
    } catch (thrown) {
      return refuse(REPLY.broke, thrown);
    }
    outbox = writer.buffer;
    return writer.length;
  } catch (thrown) {
    return refuse(REPLY.threw, thrown);
  } finally {
    saved = Math.min(saved, unused());
    if (request.length > KEPT_REQUEST) useInbox(USUAL_REQUEST);
  }
}

function useInbox(bytes: number): void {
  request = new NativeBytes(bytes);
  inbox = request.buffer;
}

function refuse(how: number, thrown: unknown): number {
  try {
    writer.reset();
    writer.byte(how);
    writer.text(messageOf(thrown));
    outbox = writer.buffer;
    return writer.length;
  } catch {
    return -1;
  }
}

/** What the plugin threw may be anything, a Proxy too: this runs in its realm, and only text leaves. */
function messageOf(thrown: unknown): string {
  const message: unknown = thrown instanceof Error ? thrown.message : thrown;
  return typeof message === 'string' ? message.slice(0, 500).toWellFormed() : 'something that is not an Error';
}

harden();
// For the evaluation of the plugin, which is no call.
refill(MAX_BUFFERS_PER_CALL);
