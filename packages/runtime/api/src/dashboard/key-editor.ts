import type { Entry, Value } from '../rest.ts';
import type { KeyReads } from './key-reads.ts';
import { isProblem, problemText, type NodeApi } from './node-api.ts';
import { base64UrlOf } from './stored-bytes.ts';

/** A change that the user is preparing. */
export interface Draft {
  /** Tells the form of this draft from that of the previous one. */
  readonly number: number;
  readonly action: 'write' | 'delete';
  /** Null if the user has yet to name a new key. */
  readonly key: Value | null;
  /** The entry with which the form was filled. */
  readonly original: Entry | null;
  /** What the key must still be for the change to apply; null for no value. */
  readonly base: Entry | null;
  readonly isSending: boolean;
  readonly error: string | null;
}

const PRECONDITION_FAILED = 'HS-2317';
const UNSUPPORTED_OPERATION = 'HS-2019';

const CHANGED = 'Nothing was changed, because the key is no longer as it was when you began.';
const EXISTS = 'Nothing was changed, because the key already has a value.';

/** Whether a key is unchanged. Without revisions, only its values can tell. */
export function isSameEntry(a: Entry | null, b: Entry | null): boolean {
  if (a === null || b === null) return a === b;
  return a.modRevision === 0 ? JSON.stringify(a) === JSON.stringify(b) : a.modRevision === b.modRevision;
}

/** Writes and deletes keys, on the condition that nobody else has changed them in the meantime. */
export class KeyEditor {
  readonly #api: NodeApi;
  readonly #reads: KeyReads;
  readonly #changed: () => void;
  #draft: Draft | null = null;
  #drafts = 0;

  constructor(api: NodeApi, reads: KeyReads, changed: () => void) {
    this.#api = api;
    this.#reads = reads;
    this.#changed = changed;
  }

  get draft(): Draft | null {
    return this.#draft;
  }

  begin(action: Draft['action'], key: Value | null, base: Entry | null): void {
    this.#set({ number: ++this.#drafts, action, key, original: base, base, isSending: false, error: null });
  }

  /** Lets the draft replace an entry that the user has seen since beginning it. */
  rebase(base: Entry | null): void {
    this.#set(this.#draft && { ...this.#draft, base, error: null });
  }

  discard(): void {
    this.#set(null);
  }

  /** Carries out the draft, and resolves to whether it took effect. A null value deletes the key. */
  async send(key: Value, value: Value | null): Promise<boolean> {
    const draft = this.#draft;
    if (draft === null || draft.isSending) return false;
    this.#set({ ...draft, isSending: true, error: null });
    const conflict = draft.key === null ? EXISTS : CHANGED;
    const error = await this.#change(key, value, draft.base).then(
      (isDone) => (isDone ? null : conflict),
      (thrown: unknown) => {
        const isRefusal = isProblem(thrown) && thrown.status < 500;
        return `${problemText(thrown)}${isRefusal ? '' : ' The change may still take effect.'}`;
      },
    );
    if (this.#draft?.number !== draft.number) return false;
    this.#set(error === null ? null : { ...draft, error });
    return error === null;
  }

  /** Resolves to false if the key is not `base` any more. */
  async #change(key: Value, value: Value | null, base: Entry | null): Promise<boolean> {
    // A write without `keepLease` would detach the key from its lease.
    const body = { value, ...(base?.lease ? { keepLease: true } : {}) };
    const target = { params: { key: base64UrlOf(key) }, query: { keyEncoding: 'base64url' } } as const;
    const request = (headers: Readonly<Record<string, string>>): Promise<unknown> =>
      value === null
        ? this.#api.call('deleteValue', { ...target, headers })
        : this.#api.call('putValue', { ...target, headers, body });
    try {
      await request(base === null ? { 'if-none-match': '*' } : { 'if-match': `"${base.modRevision}"` });
    } catch (thrown) {
      if (isProblem(thrown) && thrown.code === PRECONDITION_FAILED) return false;
      if (!isProblem(thrown) || thrown.code !== UNSUPPORTED_OPERATION) throw thrown;
      // The cluster has no conditional writes, as the form says. Reading first is the most that can be done.
      if (!isSameEntry(base, await this.#reads.entry(key))) return false;
      await request({});
    }
    return true;
  }

  #set(draft: Draft | null): void {
    this.#draft = draft;
    this.#changed();
  }
}
