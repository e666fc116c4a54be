import {
  httpRequestOf,
  type Event as NodeEvent,
  type Governance,
  type Installation,
  type Mechanism,
  type Migration,
  type Problem,
  type Results,
  type Tier,
} from '../rest.ts';
import { authorization, isProblem, NodeApi, storeToken } from './node-api.ts';

/** The node that serves this page is of the same release, so it reports every optional field. */
export type Cluster = Required<Results['getCluster']>;

/** All data that the pages show, and its age. */
export interface FeedState {
  readonly cluster: Cluster | null;
  /** Time of the node's last response, in ms since the Unix epoch; null before the first. */
  readonly heardAt: number | null;
  readonly seconds: Results['getActivity']['seconds'];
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
const CATALOG_EVERY_ROUNDS = 30;
const TIMEOUT_MS = 3000;
const MAX_EVENTS = 1000;

/** Polls the node that served this page every second, and follows its event stream. */
export class Feed {
  readonly api = new NodeApi({ timeoutMs: TIMEOUT_MS });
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
    storeToken(token);
    this.#update({ problem: null });
  }

  async #poll(): Promise<void> {
    for (let round = 0; ; round++) {
      await Promise.all([
        this.#pollStatus(),
        round % CATALOG_EVERY_ROUNDS === 0 || this.#known.tiers.length === 0 ? this.#pollCatalog() : null,
      ]);
      this.#changed();
      await pause(EVERY_MS);
    }
  }

  async #pollStatus(): Promise<void> {
    try {
      const cluster = (await this.api.call('getCluster')) as Cluster;
      this.#update({ cluster, heardAt: Date.now(), problem: null });
      const [{ seconds }, migration, governance] = await Promise.all([
        this.api.call('getActivity'),
        this.api.call('getMigration'),
        this.api.call('getGovernance'),
      ]);
      this.#update({ seconds, migration, governance });
    } catch (thrown) {
      // On a network error, keep the last data. The banner shows its age.
      if (isProblem(thrown)) this.#update({ problem: thrown, heardAt: Date.now(), cluster: null });
    }
  }

  async #pollCatalog(): Promise<void> {
    try {
      const installation = await this.api.call('getInstallation');
      const { tiers } = await this.api.call('listTiers');
      const { mechanisms } = await this.api.call('listMechanisms', { params: { tier: tiers.at(-1)!.id } });
      this.#update({ installation, tiers, mechanisms });
    } catch {
      // Any failure here also makes the status poll fail, which reports it. A later round loads the catalog.
    }
  }

  async #follow(): Promise<never> {
    for (;;) {
      try {
        await this.#read();
      } catch {
        // The status poll reports an outage. Whatever has ended the stream, it is opened again.
      }
      await pause(EVERY_MS);
    }
  }

  async #read(): Promise<void> {
    const last = this.#known.events.at(-1)?.number ?? 0;
    const headers = { ...authorization(), accept: 'text/event-stream', 'last-event-id': String(last) };
    const answer = await fetch(httpRequestOf('listEvents').path, { headers });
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
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
