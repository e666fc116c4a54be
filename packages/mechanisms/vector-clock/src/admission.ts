/** @file Validates the three kinds of client input, and translates them to one set of commands. */
import {
  bytesFromJson,
  fromRecord,
  joinVectors,
  validateKey,
  zeroVector,
  type Rejection,
  type Vector,
  type Writers,
} from '@hypersync/consensus-kit';
import type {
  CallRequest,
  DigestRequest,
  ImportRequest,
  Input,
  ReadLevel,
  ScanRequest,
  StateRequest,
  VersionVector,
} from '@hypersync/interface';
import { API } from './api.ts';
import { decodeContext, type ReadContext } from './context.ts';
import { DESCRIPTOR } from './descriptor.ts';
import { VALUE_BYTES } from './event.ts';

export type ClientInput = Extract<Input<'causal'>, { t: 'propose' | 'read' | 'request' }>;

/** A put or a delete of one key. */
export interface WriteCommand {
  readonly type: 'write';
  readonly key: string;
  /** Null for a delete. */
  readonly value: Uint8Array | null;
  /** What the client has read, or null for a blind write. */
  readonly seen: ReadContext | { readonly vector: Vector } | null;
}

export type Command =
  | WriteCommand
  | ImportRequest
  | ScanRequest
  | DigestRequest
  | { readonly type: 'get'; readonly key: string };

/** A valid request, with the events that must be delivered before it runs. */
export interface Admitted {
  readonly input: ClientInput;
  readonly command: Command;
  readonly needs: Vector | null;
}

export interface Refusal {
  readonly reason: Rejection;
  readonly detail?: string;
}

/** Validates a client's input. Returns its command and the events that it depends on, or the reason to reject it. */
export function admit(input: ClientInput, writers: Writers): Admitted | Refusal {
  const command = commandOf(input, writers);
  if ('reason' in command) return command;
  const context = command.type === 'write' ? (command.seen?.vector ?? null) : null;
  if (input.after === undefined) return { input, command, needs: context };
  const after = fromRecord(writers.ids, input.after);
  if (after === null) return { reason: 'invalid' };
  return { input, command, needs: joinVectors(after, context ?? after) };
}

export function isWrite(command: Command): command is WriteCommand | ImportRequest {
  return command.type === 'write' || command.type === 'import';
}

function commandOf(input: ClientInput, writers: Writers): Command | Refusal {
  if (input.t === 'request') return fromRequest(input.request, writers);
  if (input.t === 'read') return checkLevel(input.level) ?? { type: 'get', key: input.key };
  const { op } = input;
  return op.kind === 'put' ? writeOf(op.key, op.value, op.context, writers) : { reason: 'unsupported' };
}

function fromRequest(request: StateRequest, writers: Writers): Command | Refusal {
  switch (request.type) {
    case 'get':
    case 'scan':
      return checkLevel(request.level) ?? request;
    case 'digest':
      return request;
    case 'delete':
      return writeOf(request.key, null, request.context ?? null, writers);
    case 'import':
      return checkImport(request) ?? request;
    case 'call':
      return fromCall(request, writers);
  }
}

function fromCall({ name, input }: CallRequest, writers: Writers): Command | Refusal {
  if (!Object.hasOwn(API, name)) return { reason: 'unsupported' };
  const { key, context } = input;
  if (typeof key !== 'string') return { reason: 'invalid', detail: 'The key must be a string.' };
  if (name === 'siblings.get') return { type: 'get', key };

  const value = name === 'siblings.put' ? bytesFromJson(input['value']) : null;
  if (name === 'siblings.put' && value === null) {
    return { reason: 'invalid', detail: 'The value must be text or {"base64": "..."}.' };
  }
  const nothing = { vector: zeroVector(writers.count), hashes: new Set<string>() };
  const seen = typeof context === 'string' ? decodeContext(writers, key, context) : nothing;
  if (seen === null) {
    const detail = 'The context is damaged, or belongs to another key or a sealed epoch. Call siblings.get again.';
    return { reason: 'invalid', detail };
  }
  return checkEntry(key, value) ?? { type: 'write', key, value, seen };
}

function writeOf(
  key: string,
  value: Uint8Array | null,
  context: VersionVector | null,
  { ids }: Writers,
): Command | Refusal {
  const vector = context === null ? null : fromRecord(ids, context);
  if (context !== null && vector === null) return { reason: 'invalid' };
  return checkEntry(key, value) ?? { type: 'write', key, value, seen: vector === null ? null : { vector } };
}

function checkImport({ entries }: ImportRequest): Refusal | null {
  for (const { key, values } of entries) {
    if (values.length === 0) return { reason: 'invalid', detail: 'An imported key needs at least one value.' };
    for (const { value } of values) {
      const refusal = checkEntry(key, value);
      if (refusal !== null) return refusal;
    }
  }
  return null;
}

function checkEntry(key: string, value: Uint8Array | null): Refusal | null {
  const reason = validateKey(key) ?? (value !== null && value.length > VALUE_BYTES ? 'too-large' : null);
  return reason === null ? null : { reason };
}

function checkLevel(level: ReadLevel): Refusal | null {
  return DESCRIPTOR.reads.includes(level) ? null : { reason: 'unsupported' };
}
