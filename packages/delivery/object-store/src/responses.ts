import { codes, concatBytes, HyperSyncError } from '@hypersync/base';

/** An error response. It keeps only the service's error code, because the message may repeat signed headers. */
export class ServiceError extends Error {
  readonly isTransient: boolean;
  /** Whether the bucket's storage or quota is used up. */
  readonly isFull: boolean;
  /** A remedy that is more specific than the general one for a refused request. */
  readonly hint: string | undefined;

  constructor(status: number, code: string | undefined, hint?: string) {
    super(code !== undefined && /^\w{1,64}$/.test(code) ? `HTTP ${status} ${code}` : `HTTP ${status}`);
    this.hint = hint;
    const isTransientCode = code === 'ConditionalRequestConflict' || code === 'RequestTimeout';
    const mayPass = isTransientCode || status === 408 || status === 429 || (status >= 500 && status !== 501);
    this.isFull = status === 507 || (!mayPass && code?.endsWith('QuotaExceeded') === true);
    this.isTransient = mayPass && !this.isFull;
  }
}

/**
 * Reads a response body.
 * @throws HS-1008 if it exceeds `maxBytes`.
 */
export async function readBody(
  body: AsyncIterable<Uint8Array> | null,
  maxBytes: number,
  name: string,
): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of body ?? []) {
    size += chunk.length;
    if (size > maxBytes) throw new HyperSyncError(codes.limitExceeded, `${name} has more than ${maxBytes} bytes.`);
    chunks.push(chunk);
  }
  return concatBytes(chunks);
}
