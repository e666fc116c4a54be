import { codes, concatBytes, HyperSyncError } from '@hypersync/base';

const MAX_REASON_LENGTH = 400;
/** How Amazon, MinIO, Google and Azure say that a retention period or a legal hold protects an object. */
const LOCKED = /object.?lock|\bWORM\b|retention|legal.?hold|immutab/i;
const LOCKED_HINT =
  'Wait until the retention period has ended, or have the legal hold removed. ' +
  'A registry tree needs locks that apply to versions, because its head is replaced.';

/** An error response. It keeps only the service's code and reason, because the rest may repeat signed headers. */
export class ServiceError extends Error {
  readonly isTransient: boolean;
  /** Whether the bucket's storage or quota is used up. */
  readonly isFull: boolean;
  /** Whether a retention period or a legal hold keeps the object from being deleted or replaced. */
  readonly isLocked: boolean;
  /** A remedy that is more specific than the general one for a refused request. */
  readonly hint: string | undefined;

  constructor(status: number, code: string | undefined, reason = '', hint?: string) {
    const summary = code !== undefined && /^\w{1,64}$/.test(code) ? `HTTP ${status} ${code}` : `HTTP ${status}`;
    const quoted = quotable(reason);
    super(quoted === '' ? summary : `${summary} (${quoted})`);
    const isTransientCode = code === 'ConditionalRequestConflict' || code === 'RequestTimeout';
    const isTemporary = isTransientCode || status === 408 || status === 429 || (status >= 500 && status !== 501);
    this.isFull = status === 507 || (!isTemporary && code?.endsWith('QuotaExceeded') === true);
    this.isTransient = isTemporary && !this.isFull;

    this.isLocked = !isTemporary && describesLock(code, reason);
    this.hint = this.isLocked ? LOCKED_HINT : hint;
  }
}

/**
 * Whether a refusal says that a lock protects the object. The services have no common error code for this, so this
 * function has to match their text.
 */
function describesLock(code: string | undefined, reason: string): boolean {
  // A denial by a policy quotes the names of the bucket and the role, which may contain a word such as "retention".
  return !reason.includes('arn:') && !reason.includes('MD5') && LOCKED.test(`${code} ${reason}`);
}

/** Removes credentials that a service has repeated, as they are or URL-encoded, because some tokens are short. */
export function redact(text: string, secrets: readonly (string | undefined)[]): string {
  const forms = secrets.flatMap((secret) => (secret ? [secret, encodeURIComponent(secret)] : []));
  return forms.toSorted((a, b) => b.length - a.length).reduce((rest, form) => rest.replaceAll(form, '...'), text);
}

/** Returns the first line of a service's text, without control characters and without anything as long as a token. */
export function quotable(text: string): string {
  const [line = ''] = text.trim().split('\n', 1);
  return line
    .replaceAll(/\p{C}/gu, '')
    .replaceAll(/[\w+/=%.-]{64,}/g, '...')
    .slice(0, MAX_REASON_LENGTH)
    .replace(/\.$/, '');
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
