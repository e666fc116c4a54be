import type {
  Cluster,
  Governance,
  NodeEvent,
  Installation,
  Mechanism,
  Migration,
  Problem,
  Second,
  Tier,
} from './api-types.ts';

/** All data that the pages show, and its age. */
export interface FeedState {
  readonly cluster: Cluster | null;
  /** Time of the node's last response, in ms since the Unix epoch; null before the first. */
  readonly heardAt: number | null;
  readonly seconds: readonly Second[];
  readonly events: readonly NodeEvent[];
  readonly migration: Migration | null;
  readonly governance: Governance | null;
  readonly installation: Installation | null;
  readonly tiers: readonly Tier[];
  readonly mechanisms: readonly Mechanism[];
  /** The error that the node returned instead of its status, if any. */
  readonly problem: Problem | null;
}

/** Returns a mechanism's display name, or its ID until the catalog is loaded. */
export function titleOf({ mechanisms }: FeedState, id: string): string {
  return mechanisms.find((mechanism) => mechanism.id === id)?.title ?? id;
}

const EVERY_MS = 1000;
const CATALOG_EVERY = 30;
const TIMEOUT_MS = 3000;
const MAX_EVENTS = 1000;
const TOKEN = 'hypersync token';

/** Polls the node that served this page every second, and follows its event stream. */
export class Feed {
  #known: FeedState = {
    cluster: null,
    heardAt: null,
    seconds: [],
    events: [],
    migration: null,
    governance: null,
    installation: null,
    tiers: [],
    mechanisms: [],
    problem: null,
  };
  readonly #changed: () => void;

  constructor(changed: () => void) {
    this.#changed = changed;
  }

  get known(): FeedState {
    return this.#known;
  }

  start(): void {
    void this.#poll();
    void this.#follow();
  }

  /** Stores the token until the tab is closed. */
  signIn(token: string): void {
    sessionStorage.setItem(TOKEN, token);
    this.#update({ problem: null });
  }

  /** @throws The `Problem` of an error response, or the network error. */
  get<T>(path: string, timeoutMs = TIMEOUT_MS): Promise<T> {
    return this.request(path, {}, timeoutMs);
  }

  /** Like `get`, for any method. */
  async request<T>(
    path: string,
    init: { readonly method?: string; readonly headers?: Readonly<Record<string, string>>; readonly body?: string },
    timeoutMs: number,
  ): Promise<T> {
    const headers = { ...this.#headers(), ...init.headers };
    const answer = await fetch(path, { ...init, headers, signal: AbortSignal.timeout(timeoutMs) });
    const body: unknown = await answer.json();
    if (answer.ok) return body as T;
    throw body;
  }

  async #poll(): Promise<void> {
    for (let round = 0; ; round++) {
      await Promise.all([
        this.#pollStatus(),
        round % CATALOG_EVERY === 0 || this.#known.tiers.length === 0 ? this.#pollCatalog() : null,
      ]);
      this.#changed();
      await pause(EVERY_MS);
    }
  }

  async #pollStatus(): Promise<void> {
    try {
      const cluster = await this.get<Cluster>('/v1/cluster');
      this.#update({ cluster, heardAt: Date.now(), problem: null });
      const [{ seconds }, migration, governance] = await Promise.all([
        this.get<{ seconds: readonly Second[] }>('/v1/cluster/activity'),
        this.get<Migration>('/v1/cluster/migration'),
        this.get<Governance>('/v1/cluster/governance'),
      ]);
      this.#update({ seconds, migration, governance });
    } catch (thrown) {
      // On a network error, keep the last data. The banner shows its age.
      if (isProblem(thrown)) this.#update({ problem: thrown, heardAt: Date.now(), cluster: null });
    }
  }

  async #pollCatalog(): Promise<void> {
    try {
      const installation = await this.get<Installation>('/v1/node');
      const { tiers } = await this.get<{ tiers: readonly Tier[] }>('/v1/tiers');
      const { mechanisms } = await this.get<{ mechanisms: readonly Mechanism[] }>(
        `/v1/tiers/${tiers.at(-1)?.id}/mechanisms`,
      );
      this.#update({ installation, tiers, mechanisms });
    } catch {
      // The status poll reports the error.
    }
  }

  async #follow(): Promise<never> {
    for (;;) {
      try {
        await this.#read();
      } catch {
        // Retried for as long as the page is open.
      }
      await pause(EVERY_MS);
    }
  }

  async #read(): Promise<void> {
    const last = this.#known.events.at(-1)?.number ?? 0;
    const headers = { ...this.#headers(), accept: 'text/event-stream', 'last-event-id': String(last) };
    const answer = await fetch('/v1/cluster/events', { headers });
    if (!answer.ok || answer.body === null) return;
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader();
    for (let text = ''; ;) {
      const { done, value = '' } = await reader.read();
      if (done) return;
      const blocks = (text + value).split('\n\n');
      text = blocks.pop() ?? '';
      const events = blocks.flatMap((block) => /^id: .*^data: (.*)$/ms.exec(block)?.[1] ?? []);
      if (events.length > 0) this.#note(events.map((event) => JSON.parse(event) as NodeEvent));
    }
  }

  #note(events: readonly NodeEvent[]): void {
    // Event numbers restart at 1 when the node restarts.
    const restarted = (events[0]?.number ?? 0) <= (this.#known.events.at(-1)?.number ?? 0);
    const before = restarted ? [] : this.#known.events;
    this.#update({ events: [...before, ...events].slice(-MAX_EVENTS) });
    this.#changed();
  }

  #update(changes: Partial<FeedState>): void {
    this.#known = { ...this.#known, ...changes };
  }

  #headers(): Record<string, string> {
    const token = sessionStorage.getItem(TOKEN);
    return token === null ? {} : { authorization: `Bearer ${token}` };
  }
}

export function isProblem(value: unknown): value is Problem {
  return typeof (value as Problem | null)?.code === 'string';
}

/** Describes what a request has thrown. */
export function problemText(thrown: unknown): string {
  return isProblem(thrown) ? `${thrown.code}: ${thrown.detail}` : 'The node did not respond.';
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
