/** @file The requests to a mechanism that holds its own state, other than those for keys. */
import { checkNumbers, codes, HyperSyncError, LIMITS, parseJson, toUtf8, type JsonObject } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { AbiReader, type NodeId, type OperationSpec, type Position } from '@hypersync/interface';

/** The operations that the running mechanism declares. */
export interface OperationList {
  readonly mechanism: string;
  readonly operations: readonly (OperationSpec & { readonly name: string })[];
}

/** A call of one of the mechanism's own operations. */
export interface OperationCall {
  readonly name: string;
  readonly input: JsonObject;
}

/** The result of an operation, with the node that answered. */
export interface OperationAnswer {
  readonly output: JsonObject;
  readonly position: Position;
  readonly node: NodeId;
}

/** A part of a snapshot file, which may be cut anywhere. All parts must go to the same node. */
export interface SnapshotPart {
  /** Identifies the upload. */
  readonly id: string;
  /** The number of bytes sent so far. With 0, the upload replaces any other. */
  readonly offset: number;
  readonly data: Uint8Array;
  /** Whether further parts follow. The last one starts the restore. */
  readonly more: boolean;
  /** Also deletes the keys that the file does not have. */
  readonly exact: boolean;
  /** Accepts the loss of what the mechanism cannot keep, such as leases, and of the file's security settings. */
  readonly allowWeaker?: boolean;
}

/** What a restore has done, in numbers of keys. */
export interface RestoreSummary {
  readonly restored: number;
  readonly deleted: number;
  /** The keys whose typed values became text or JSON, because a different mechanism saved them. */
  readonly untyped: number;
  /** The keys of which only the last value was restored, because this mechanism cannot keep siblings. */
  readonly flattened: number;
  /** The keys that keep their current typed value, because the file does not record types. */
  readonly kept: number;
  /** The reserved keys, which only the built-in store takes. */
  readonly skipped: number;
}

/** The answer to a part of a snapshot file. */
export interface SnapshotReceipt {
  /** The offset of the next part. */
  readonly offset: number;
  /** Present after the last part. */
  readonly summary?: RestoreSummary;
  /** @internal Over REST, the file on the node that holds the application's state which was replaced. */
  readonly savedTo?: string;
  /** @internal Over REST, the members of an application's cluster that were unreachable. */
  readonly unchecked?: readonly string[];
}

const ADD = 0x01;
const UPDATE_FIELD = 0x04;

/** Whether an encoded mutation may remove an element. Removing the last element deletes the key. See `ConvergentOp`. */
export function mayRemove(mutation: Uint8Array): boolean {
  const reader = new AbiReader(mutation, false);
  try {
    for (;;) {
      reader.byte();
      const action = reader.byte();
      if (action !== UPDATE_FIELD) return action !== ADD;
      reader.bytes();
    }
  } catch {
    // Nothing is known about a mutation in another encoding.
    return true;
  }
}

/**
 * Encodes the input of an operation as JSON. Undefined fields are left out.
 * @throws HS-2306 if JSON cannot express the input exactly.
 */
export function encodeOperationInput(input: object): string {
  try {
    return JSON.stringify(input, (name, value: unknown) => {
      if (typeof value === 'number' && !Number.isFinite(value)) throw new RangeError('a number is not finite');
      if (!name.isWellFormed() || (typeof value === 'string' && !value.isWellFormed()))
        throw new RangeError('a text contains a lone surrogate');
      return value;
    });
  } catch (cause) {
    throw new HyperSyncError(codes.invalidRequest, `The input is not JSON: ${(cause as Error).message}.`, { cause });
  }
}

/**
 * Parses the input of an operation.
 * @throws HS-1008 if the input is too large, HS-2306 if it is not an object or has a number that would be rounded, and
 * the other errors of `parseJson`.
 */
export function parseOperationInput(json: string): JsonObject {
  const limits = { maxBytes: LIMITS.operationInputBytes, maxDepth: LIMITS.operationInputDepth, source: 'The input' };
  const bytes = toUtf8(json);
  const input = parseJson(bytes, limits);
  checkNumbers(bytes, limits.source);
  if (isObject(input)) return input;
  throw new HyperSyncError(codes.invalidRequest, 'The input of an operation must be a JSON object.');
}

/** Returns the error for a name that is not in the list. */
export function unknownOperation({ mechanism, operations }: OperationList, name: string): HyperSyncError {
  const has = operations.map((operation) => operation.name);
  const message = `Mechanism "${mechanism}" has no operation ${JSON.stringify(name.slice(0, 64))}.`;
  const hint = has.length === 0 ? 'It has no operations of its own.' : `Its operations are: ${has.join(', ')}.`;
  return new HyperSyncError(codes.unsupportedOperation, message, { hint, details: { mechanism, has } });
}
