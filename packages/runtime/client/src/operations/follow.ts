import { codes, HyperSyncError, type JsonObject, type JsonValue } from '@hypersync/base';
import { unknownOperation, type OperationList } from '@hypersync/kv-model';
import { endable } from '../abort.ts';
import { isClosed } from '../retry.ts';
import type { CommandOptions } from '../store-access.ts';

/** The options of `Client.follow`. */
export interface FollowOptions extends CommandOptions {
  /** Ends the iteration without an error. */
  readonly signal?: AbortSignal | undefined;
}

/** The methods of a client on which a mechanism's own operations are built. */
export interface OperationAccess {
  operations(options?: CommandOptions): Promise<OperationList>;
  call(name: string, input?: object, options?: CommandOptions): Promise<JsonObject>;
}

/** How long a node holds a request while there is nothing new. */
const WAIT_MS = 5000;

/** Implements `Client.follow`. */
export function follow(
  client: OperationAccess,
  name: string,
  input: object,
  options: FollowOptions & { readonly timeoutMs: number },
): AsyncIterableIterator<JsonObject> {
  return endable((signal) => poll(client, name, input, { ...options, signal }), options.signal);
}

async function* poll(
  client: OperationAccess,
  name: string,
  input: { readonly waitMs?: number },
  options: FollowOptions & { readonly timeoutMs: number; readonly signal: AbortSignal },
): AsyncGenerator<JsonObject, void> {
  const { timeoutMs, signal } = options;
  const waitMs = input.waitMs || WAIT_MS;
  const ask = (fields: object): Promise<JsonObject> =>
    client.call(name, { ...input, ...fields }, { ...options, timeoutMs: timeoutMs + waitMs });
  try {
    requireStream(await client.operations(options), name);
    // The first request does not wait, so that there is a cursor before the node can be lost.
    const first = await ask({ waitMs: 0 });
    let cursor: JsonValue | undefined = first['cursor'];
    yield first;
    while (!signal.aborted) {
      const output = await ask({ cursor, waitMs });
      if (JSON.stringify(output['cursor']) === JSON.stringify(cursor)) continue;
      cursor = output['cursor'];
      yield output;
    }
  } catch (thrown) {
    if (!signal.aborted && !isClosed(thrown)) throw thrown;
  }
}

function requireStream(list: OperationList, name: string): void {
  const operation = list.operations.find((one) => one.name === name);
  if (operation === undefined) throw unknownOperation(list, name);
  if (operation.follows === true) return;
  const message = `The operation ${name} does not read a stream, so it cannot be followed.`;
  throw new HyperSyncError(codes.unsupportedOperation, message, { hint: 'Call it once instead.' });
}
