import { createHash } from 'node:crypto';
import {
  canonicalJson,
  codes,
  errorFrom,
  HyperSyncError,
  LIMITS,
  sha256Hex,
  toUtf8,
  type ErrorCode,
  type JsonValue,
} from '@hypersync/base';
import type { ClientIdentity } from '@hypersync/access';
import { IdempotentOperation, type Node } from '@hypersync/host';
import type { Call } from './call.ts';

/** Lowest derived session ID, above the 48-bit range from which nodes and clients draw their own. */
const FIRST_SESSION_ID = 2 ** 52;

/**
 * Derives the session of a proposal from its Idempotency-Key. Every node derives the same one, so the cluster
 * deduplicates a retry at any node. Different callers or bodies get different sessions.
 */
export function sessionOf(
  { name }: ClientIdentity,
  key: string,
  body: unknown,
): { readonly id: number; readonly sequence: number } {
  const digest = createHash('sha256')
    .update(JSON.stringify([name, key, textOf(body)]))
    .digest();
  // The offset has 51 bits of the digest, so that the ID stays a safe integer.
  return new IdempotentOperation(name, FIRST_SESSION_ID + digest.readUIntBE(0, 6) + (digest[6]! & 0x07) * 2 ** 48);
}

/** Returns the error for a write whose retry would be carried out a second time. */
export function cannotRecognizeRetry(subject: string): HyperSyncError {
  return new HyperSyncError(
    codes.invalidRequest,
    `${subject} cannot recognize a retry, so it cannot honor an Idempotency-Key.`,
    {
      hint: 'Nothing was changed. Send the request without the header. If it gets no answer, read the key before you repeat it, because a retry can undo a later write.',
    },
  );
}

/** @throws HS-2306 unless every member recognizes a retry, as under total order and with the receipts of crdt. */
export function requireRecognizedRetries(node: Node | null): void {
  if (node?.isMember !== true) return;
  const { id, guarantee } = node.descriptor;
  if (guarantee !== 'total-order' && id !== 'crdt') throw cannotRecognizeRetry(`The mechanism ${id}`);
}

/** Returns everything that tells a request from another one with the same Idempotency-Key. */
export function requestOf({ operation, parameters, body = {}, preconditions }: Call): object {
  // A request without preconditions must get the same session as on a node of an earlier release.
  return { operation, parameters: textOf(parameters), body: textOf(body), ...preconditions };
}

/**
 * Returns the canonical form of a body, without `timeoutMs`, which a retry may change.
 * @throws HS-2306 if the body has no canonical form.
 */
function textOf(body: unknown): string {
  const { timeoutMs: _, ...request } = body as Readonly<Record<string, JsonValue>>;
  try {
    return canonicalJson(request);
  } catch (cause) {
    const message = 'The request body contains a lone surrogate or a number that is out of range.';
    throw new HyperSyncError(codes.invalidRequest, message, { cause });
  }
}

const INDETERMINATE: readonly ErrorCode[] = [codes.requestTimeout, codes.writeOutcomeUnknown];

interface CacheEntry {
  readonly request: string;
  answer: Promise<unknown> | null;
}

/** Bounded cache of the most recent requests with an Idempotency-Key at this node. */
export class IdempotencyCache {
  readonly #known = new Map<string, CacheEntry>();

  /**
   * Records a request under its key.
   * @throws HS-2310 if the key was used with a different request.
   */
  register({ name }: ClientIdentity, key: string, fields: object): void {
    const request = sha256Hex(toUtf8(textOf(fields)));
    const id = JSON.stringify([name, key]);
    const known = this.#known.get(id);
    if (known === undefined) {
      this.#known.set(id, { request, answer: null });
      if (this.#known.size > LIMITS.idempotencyKeys) this.#known.delete(this.#known.keys().next().value!);
    } else if (known.request !== request) {
      throw new HyperSyncError(
        codes.idempotencyKeyReused,
        `The Idempotency-Key ${JSON.stringify(key)} was already used with a different request.`,
      );
    }
  }

  /**
   * Runs `perform` once per key. A retry gets the same response, even while the first request is in flight. Failures
   * are not cached.
   */
  answer({ name }: ClientIdentity, key: string, perform: () => Promise<unknown>): Promise<unknown> {
    const known = this.#known.get(JSON.stringify([name, key]));
    if (known === undefined) return perform();
    known.answer ??= perform().catch((error: unknown) => {
      known.answer = null;
      throw error;
    });
    return known.answer;
  }

  /** Like `answer`, but after a failure that leaves the outcome open, every retry is refused with HS-2058. */
  async once<T>(caller: ClientIdentity, key: string, write: () => Promise<T>): Promise<T> {
    const attempt = (): Promise<unknown> =>
      write().catch((thrown: unknown) => {
        const { code, message } = errorFrom(thrown);
        if (!INDETERMINATE.includes(code)) throw thrown;
        return new HyperSyncError(codes.writeOutcomeUnknown, `${message} This Idempotency-Key cannot be used again.`);
      });
    const answer = await this.answer(caller, key, attempt);
    if (answer instanceof HyperSyncError) throw answer;
    return answer as T;
  }
}
