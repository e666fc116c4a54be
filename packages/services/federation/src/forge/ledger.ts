import { codes, HyperSyncError, type Clock } from '@hypersync/base';
import { describeFailure, HttpClient, type HttpOptions } from '../protocol/http.ts';
import type { Log } from '../protocol/log.ts';
import { signRequest, type Seals } from '../protocol/signing.ts';
import type { ForgeStore } from './store.ts';
import { pause } from '../protocol/waiting.ts';

/** The external ledger: an HTTP service of the operator's that receives a copy of the forge's history. */
export interface LedgerOptions extends HttpOptions {
  /** The HTTP(S) URL to which history entries are posted. */
  readonly url: string;
  /** Sent as a bearer token. */
  readonly token?: string | undefined;
}

interface LedgerDeps {
  readonly store: ForgeStore;
  readonly seals: Seals;
  /** Lets the external ledger distinguish the sequence numbers of several forges. */
  readonly forgeId: string;
  readonly clock: Clock;
  readonly log: Log;
}

const BATCH_ENTRIES = 100;
const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 60_000;

/**
 * Parses the address of the external ledger.
 * @throws HS-2508 unless the text is an HTTP(S) URL without credentials.
 */
export function ledgerUrl(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && /^https?:$/.test(url.protocol) && url.username === '' && url.password === '') return url;
  const message = "The ledger's address is not an http:// or https:// URL without credentials.";
  throw new HyperSyncError(codes.forgeAddressInvalid, message, { hint: 'Write it as https://HOST[:PORT][/PATH].' });
}

/** Delivers the outbox to the external ledger, in order and at least once. Elections never wait for a delivery. */
export class LedgerForwarder {
  readonly #url: URL;
  readonly #token: string | undefined;
  readonly #http: HttpClient;
  readonly #deps: LedgerDeps;
  readonly #closing = new AbortController();
  #draining: Promise<void> | null = null;
  #lastError: string | null = null;

  constructor(options: LedgerOptions, deps: LedgerDeps) {
    this.#url = ledgerUrl(options.url);
    this.#token = options.token;
    this.#http = new HttpClient(options.url, options);
    this.#deps = deps;
  }

  /** Why the last attempt failed, or null if it succeeded. */
  get lastError(): string | null {
    return this.#lastError;
  }

  /** Starts to deliver, unless a delivery is under way. */
  wake(): void {
    if (this.#deps.store.pending > 0 && !this.#closing.signal.aborted) this.#draining ??= this.#drain();
  }

  async close(): Promise<void> {
    this.#closing.abort();
    this.#http.close();
    await this.#draining;
  }

  async #drain(): Promise<void> {
    const { store, log } = this.#deps;
    const { signal } = this.#closing;
    let retryMs = FIRST_RETRY_MS;
    do {
      try {
        await this.#deliverBatch();
        if (this.#lastError !== null) log('info', 'The ledger accepts entries again.');
        this.#lastError = null;
        retryMs = FIRST_RETRY_MS;
      } catch (thrown) {
        if (signal.aborted) break;
        const reason = describeFailure(thrown);
        if (this.#lastError === null) log('warn', 'Cannot forward to the ledger; retrying.', { reason });
        this.#lastError = reason;
        await pause(retryMs, signal);
        retryMs = Math.min(2 * retryMs, MAX_RETRY_MS);
      }
    } while (store.pending > 0 && !signal.aborted);
    this.#draining = null;
  }

  async #deliverBatch(): Promise<void> {
    const { store, seals, forgeId, clock } = this.#deps;
    const entries = store.outbox(BATCH_ENTRIES);
    await store.durable();
    this.#closing.signal.throwIfAborted();
    const body = Buffer.from(JSON.stringify({ forge: forgeId, entries }));
    const { href, pathname, search } = this.#url;
    const headers = {
      'content-type': 'application/json',
      ...signRequest(seals, { method: 'POST', target: pathname + search, body }, clock.now()),
      ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
    };
    const { status } = await this.#http.send({ method: 'POST', url: href, headers, body });
    if (status < 200 || status > 299) throw new HyperSyncError(codes.ledgerRefused, `HTTP status ${status}`);
    store.removeFromOutbox(entries.at(-1)!.sequence);
  }
}
