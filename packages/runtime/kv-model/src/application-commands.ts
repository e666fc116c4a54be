/**
 * @file The log entries of an application's state machine. A keyed write is encoded as for the built-in store, and a
 * plain command is decided as it is. The few plain commands that could be taken for something else get a prefix.
 */
import { concatBytes, toUtf8 } from '@hypersync/base';
import { decodeWrite } from './key-write.ts';

/** The first byte of the host's own values, such as a state offer. It is invalid UTF-8. */
const RESERVED = 0xfc;
const HOST_PREFIX = Uint8Array.of(RESERVED, ...toUtf8('hypersync '));
const ESCAPE = concatBytes([HOST_PREFIX, toUtf8('plain\0')]);

/** The entry after which all members take a checkpoint. It does not reach the application. */
export const CHECKPOINT_REQUEST: Uint8Array = concatBytes([HOST_PREFIX, toUtf8('checkpoint\0')]);

/** A command as `apply` gets it. */
export interface ApplicationCommand {
  readonly key: string | null;
  readonly value: Uint8Array;
}

/** Returns the value to decide for a command without a key. */
export function encodePlainCommand(command: Uint8Array): Uint8Array {
  const isAmbiguous = startsWith(command, HOST_PREFIX) || decodeWrite(command) !== null;
  return isAmbiguous ? concatBytes([ESCAPE, command]) : command;
}

/** Returns the command within a value that `encodePlainCommand` has prefixed, and null for any other value. */
export function escapedCommandIn(value: Uint8Array): Uint8Array | null {
  return startsWith(value, ESCAPE) ? value.subarray(ESCAPE.length) : null;
}

/** Decodes a decided value. A delete or a conditional write, which only a faulty member proposes, counts as plain. */
export function decodeApplicationCommand(value: Uint8Array): ApplicationCommand {
  const write = decodeWrite(value);
  if (write?.value != null && write.expected === undefined) return { key: write.key, value: write.value };
  return { key: null, value: escapedCommandIn(value) ?? value };
}

export function isCheckpointRequest(value: Uint8Array): boolean {
  return startsWith(value, CHECKPOINT_REQUEST);
}

function startsWith(value: Uint8Array, prefix: Uint8Array): boolean {
  return value[0] === RESERVED && Buffer.compare(value.subarray(0, prefix.length), prefix) === 0;
}
