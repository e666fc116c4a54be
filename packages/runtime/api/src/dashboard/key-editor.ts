import type { Entry, Value } from '../rest.ts';
import { callStore, readEntry } from './key-reads.ts';
import { isProblem, problemText } from './node-api.ts';
import { base64UrlOf, typedOf, valueOf, type Typed } from './stored-bytes.ts';

/** What the user can type into the form. */
export interface Fields extends Typed {
  /** The name of a new key. */
  readonly name: string;
}

/** A change that the user is preparing. */
export interface Draft {
  /** Tells the form of this draft from that of the previous one. */
  readonly number: number;
  readonly action: 'write' | 'delete';
  /** Null if the user has yet to name a new key. */
  readonly key: Value | null;
  readonly original: Fields;
  readonly fields: Fields;
  /** What the key must still hold for the change to apply; null for no value. */
  readonly base: Entry | null;
  /** The changes that were sent without a definite answer. Finding one of them in the key is no conflict. */
  readonly unconfirmed: readonly Change[];
  readonly isSending: boolean;
  readonly error: string | null;
}

interface Change {
  readonly key: Value;
  /** Null deletes the key. */
  readonly value: Value | null;
}

const PRECONDITION_FAILED = 'HS-2317';
const UNSUPPORTED_OPERATION = 'HS-2019';

const CHANGED = 'Nothing was changed, because the key is no longer as it was when you began.';
const EXISTS = 'Nothing was changed, because the key already has a value.';

/**
 * Whether somebody else has changed a key since the draft began. Revisions cannot tell, because a migration can drop or
 * renumber them. A migration can also drop leases and concurrent values, so only new ones count.
 */
export function hasConflict({ base, unconfirmed }: Draft, key: Value, entry: Entry | null): boolean {
  const own = unconfirmed.filter((change) => base64UrlOf(change.key) === base64UrlOf(key)).map(({ value }) => value);
  const idOf = (value: Value | null): string | null => (value === null ? null : base64UrlOf(value));
  const expected = new Set([...valuesOf(base), ...own].map(idOf));
  const hasNewLease = entry !== null && entry.lease !== 0 && entry.lease !== base?.lease;
  return hasNewLease || !valuesOf(entry).every((value) => expected.has(idOf(value)));
}

const valuesOf = (entry: Entry | null): readonly (Value | null)[] =>
  entry === null ? [null] : [entry, ...(entry.siblings ?? [])].map(({ value = '' }) => value);

/** Holds the draft, which outlives its form while the user signs in again, and carries it out. */
export class KeyEditor {
  readonly #changed: () => void;
  #draft: Draft | null = null;
  #drafts = 0;
  #changesMade = 0;

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  get draft(): Draft | null {
    return this.#draft;
  }

  /** The number of drafts that have taken effect. What was read before the latest one is out of date. */
  get changesMade(): number {
    return this.#changesMade;
  }

  /** Whether ending the draft would lose the user's input, or the answer to a request. */
  get hasUnsavedWork(): boolean {
    const draft = this.#draft;
    return draft !== null && (draft.isSending || JSON.stringify(draft.fields) !== JSON.stringify(draft.original));
  }

  begin(action: Draft['action'], key: Value | null, base: Entry | null): void {
    if (!this.leave()) return;
    const fields = { name: '', ...typedOf(base?.value ?? '') };
    const number = ++this.#drafts;
    this.#set({ number, action, key, original: fields, fields, base, unconfirmed: [], isSending: false, error: null });
  }

  type(fields: Partial<Fields>): void {
    this.#set(this.#draft && { ...this.#draft, fields: { ...this.#draft.fields, ...fields } });
  }

  /** Lets the draft replace an entry that the user has seen since beginning it. */
  rebase(base: Entry | null): void {
    this.#set(this.#draft && { ...this.#draft, base, error: null });
  }

  /** Ends the draft, after a question if that loses work. Returns false if the user wants to keep it. */
  leave(): boolean {
    const question = this.#draft?.isSending
      ? 'Your change has been sent, but is not confirmed yet. Leave without waiting?'
      : 'Discard your unsaved changes?';
    if (this.hasUnsavedWork && !confirm(question)) return false;
    this.discard();
    return true;
  }

  discard(): void {
    this.#set(null);
  }

  /** Carries out the draft. Resolves to its key if it took effect and the user still waits for it, or else to null. */
  async send(): Promise<Value | null> {
    const draft = this.#draft;
    if (draft === null || draft.isSending) return null;
    const { fields, action } = draft;
    const change = { key: draft.key ?? fields.name, value: action === 'delete' ? null : valueOf(fields) };
    if (!isWellFormed(change.value)) {
      this.#set({ ...draft, error: 'The value is not valid Base64.' });
      return null;
    }
    const sent = { ...draft, unconfirmed: [...draft.unconfirmed, change] };
    this.#set({ ...sent, isSending: true, error: null });
    const failure = await carryOut(draft, change);
    if (failure === null) this.#changesMade++;
    const isAwaited = this.#draft?.number === draft.number;
    if (isAwaited) this.#draft = failure && { ...(failure.isDefinite ? draft : sent), error: failure.error };
    this.#changed();
    return isAwaited && failure === null ? change.key : null;
  }

  #set(draft: Draft | null): void {
    this.#draft = draft;
    this.#changed();
  }
}

function isWellFormed(value: Value | null): boolean {
  if (value === null || typeof value === 'string') return true;
  return /^[A-Za-z\d+/]*={0,2}$/.test(value.base64) && value.base64.length % 4 === 0;
}

/** Reads the key, and changes it on the condition that it is still as it was read. Resolves to null on success. */
async function carryOut(draft: Draft, change: Change): Promise<{ error: string; isDefinite: boolean } | null> {
  const conflict = { error: draft.key === null ? EXISTS : CHANGED, isDefinite: true };
  let isSent = false;
  try {
    const entry = await readEntry(change.key);
    if (hasConflict(draft, change.key, entry)) return conflict;
    isSent = true;
    await replace(entry, change);
    return null;
  } catch (thrown) {
    if (isProblem(thrown) && thrown.code === PRECONDITION_FAILED) return conflict;
    const isDefinite = !isSent || (isProblem(thrown) && thrown.status < 500);
    const outcome = isDefinite ? 'Nothing was changed.' : 'The change may still take effect.';
    return { error: `${problemText(thrown)} ${outcome}`, isDefinite };
  }
}

async function replace(entry: Entry | null, { key, value }: Change): Promise<void> {
  // A write without `keepLease` would detach the key from its lease.
  const body = { value, ...(entry?.lease ? { keepLease: true } : {}) };
  const target = { params: { key: base64UrlOf(key) }, query: { keyEncoding: 'base64url' } } as const;
  const request = (headers: Readonly<Record<string, string>>): Promise<unknown> =>
    value === null
      ? callStore('deleteValue', { ...target, headers })
      : callStore('putValue', { ...target, headers, body });
  try {
    await request(entry === null ? { 'if-none-match': '*' } : { 'if-match': `"${entry.modRevision}"` });
  } catch (thrown) {
    if (!isProblem(thrown) || thrown.code !== UNSUPPORTED_OPERATION) throw thrown;
    // The cluster has no conditional writes, as the form says. The preceding read is the most that can be done.
    await request({});
  }
}
