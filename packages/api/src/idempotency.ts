import { createHash } from 'node:crypto';
import { canonicalJson, codes, HyperSyncError, LIMITS, sha256Hex, toUtf8, type JsonValue } from '@hypersync/base';
import type { ClientIdentity } from '@hypersync/network';

/** Above the 48 bits from which nodes and clients draw the names of their own sessions. */
const FIRST = 2 ** 52;

/**
 * The session of a proposal with an Idempotency-Key: the same on every node, so that the cluster recognises a repetition
 * wherever it arrives. Two callers with the same key do not meet, nor do two requests.
 */
export function sessionOf(
  { name }: ClientIdentity,
  key: string,
  body: unknown,
): { readonly id: number; readonly sequence: number } {
  const digest = createHash('sha256')
    .update(JSON.stringify([name, key, textOf(body)]))
    .digest();
  return { id: FIRST + digest.readUIntBE(0, 6) + (digest[6]! & 0x07) * 2 ** 48, sequence: 1 };
}

/** Who repeats may wait for another time. */
function textOf(body: unknown): string {
  const { timeoutMs: _, ...request } = body as Readonly<Record<string, JsonValue>>;
  return canonicalJson(request);
}

interface Remembered {
  readonly request: string;
  answer: Promise<unknown> | null;
}

/** The latest requests with a key, as this node has seen them. */
export class Repetitions {
  readonly #known = new Map<string, Remembered>();

  /** Throws HS-2310 where the key came before with another request. */
  demandSame({ name }: ClientIdentity, key: string, operation: string, body: unknown): void {
    const request = sha256Hex(toUtf8(`${operation} ${textOf(body)}`));
    const id = JSON.stringify([name, key]);
    const known = this.#known.get(id);
    if (known === undefined) {
      this.#known.set(id, { request, answer: null });
      if (this.#known.size > LIMITS.idempotencyKeys) this.#known.delete(this.#known.keys().next().value!);
    } else if (known.request !== request) {
      throw new HyperSyncError(
        codes.idempotencyKeyReused,
        `The Idempotency-Key ${JSON.stringify(key)} came with another request before.`,
      );
    }
  }

  /** Performs once; a repetition gets the same answer, also while the first is under way. A failure may be tried again. */
  answer({ name }: ClientIdentity, key: string, perform: () => Promise<unknown>): Promise<unknown> {
    const known = this.#known.get(JSON.stringify([name, key]));
    if (known === undefined) return perform();
    known.answer ??= perform().catch((error: unknown) => {
      known.answer = null;
      throw error;
    });
    return known.answer;
  }
}
