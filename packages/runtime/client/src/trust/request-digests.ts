/** @file The encodings that a client's request may have in the log. Members sign the digest of the one that it has. */
import { hash } from 'node:crypto';
import { isUtf8 } from 'node:buffer';
import {
  encodePlainCommand,
  encodeWrite,
  isLargeWrite,
  transactionOf,
  type KeyWrite,
  type StoreCommand,
} from '@hypersync/kv-model';
import { viewOfRequest } from '@hypersync/kv-model/command-codec';
import type { ProposeRequest } from '@hypersync/network';

const digestOf = (bytes: Uint8Array): string => hash('sha256', bytes, 'base64');

/** A write that exceeds one log entry becomes a transaction. */
export function digestsOfWrite(write: KeyWrite): readonly string[] {
  return [digestOf(isLargeWrite(write) ? viewOfRequest(transactionOf(write)) : encodeWrite(write))];
}

/** An application's state machine gets some commands with a prefix. */
export function digestsOfCommand(command: Uint8Array): readonly string[] {
  return [...new Set([command, encodePlainCommand(command)])].map(digestOf);
}

export function writeOf({ value, kind, expected }: ProposeRequest, key: string): KeyWrite {
  const write = { key, value: kind === 'delete' || kind === 'compare-delete' ? null : value };
  return kind === 'compare' || kind === 'compare-delete' ? { ...write, expected: expected ?? null } : write;
}

export function digestsOfProposal(request: ProposeRequest): readonly string[] {
  return request.key === undefined ? digestsOfCommand(request.value) : digestsOfWrite(writeOf(request, request.key));
}

/** Without revisions, the cluster runs an application's state machine, which takes a put as a keyed write. */
export function digestsOfRequest(request: StoreCommand, revision: number): readonly string[] {
  const own = digestOf(viewOfRequest(request));
  if (revision > 0 || request.type !== 'put' || request.value === undefined || !isUtf8(request.key)) return [own];
  return digestsOfWrite({ key: Buffer.from(request.key).toString(), value: request.value });
}
