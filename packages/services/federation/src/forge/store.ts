import { LIMITS, type HyperSyncError } from '@hypersync/base';
import type { ElectionMethod, Heartbeat, HistoryEntry, HistoryQuery, SplitBrain } from '../protocol/messages.ts';
import { AGENT_SCHEMA, AgentTables } from './agent-tables.ts';
import { Database } from './database.ts';
import { DEPLOYMENT_SCHEMA, DeploymentTables } from './deployment-tables.ts';

/** The state of an environment's election, as the forge stores it. */
export interface EnvironmentRecord {
  readonly environment: string;
  readonly method: ElectionMethod;
  readonly leader: string | null;
  readonly term: number;
  readonly highestTerm: number;
  readonly since: string | null;
  readonly splitBrain: SplitBrain | null;
  /** The node that a switchover chose. */
  readonly chosen?: string;
  /** The old leader for which a planned change of leader is waiting. */
  readonly stepDown?: { readonly nodeId: string; readonly reason: HistoryEntry['reason'] };
  /** The last heartbeats of the nodes named above, of a waiting successor and of the nodes in a split brain. */
  readonly nodes: readonly Heartbeat[];
}

/** A history entry that has no sequence number yet. */
export type HistoryEvent = Omit<HistoryEntry, 'sequence'>;

export interface StoreOptions {
  readonly directory: string;
  /** Whether new history entries also go into the outbox, which is the queue for the external ledger. */
  readonly forwards: boolean;
  readonly onFailure: (error: HyperSyncError) => void;
  readonly limits?: Readonly<Record<'forgeHistoryEntries' | 'forgeOutboxEntries', number>>;
}

export const DEFAULT_HISTORY_LIMIT = 100;
const PAGE_ENTRIES = 20;

const SCHEMA = `
  CREATE TABLE IF NOT EXISTS settings (name TEXT PRIMARY KEY, value TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS environments (name TEXT PRIMARY KEY, json TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS history (sequence INTEGER PRIMARY KEY, environment TEXT NOT NULL, json TEXT NOT NULL);
  CREATE INDEX IF NOT EXISTS history_by_environment ON history (environment, sequence);
  CREATE TABLE IF NOT EXISTS outbox (sequence INTEGER PRIMARY KEY, json TEXT NOT NULL);
  CREATE TABLE IF NOT EXISTS nonces (timestamp INTEGER, nonce TEXT, PRIMARY KEY (timestamp, nonce)) WITHOUT ROWID;`;

/**
 * The forge database: the environments, the history, the outbox and the used nonces. Nothing that depends on a write
 * may be sent before `durable()` has resolved.
 */
export class ForgeStore {
  readonly agents: AgentTables;
  readonly deployments: DeploymentTables;
  readonly #database: Database;
  readonly #options: StoreOptions;
  #sequence: number;
  #nonces: number;
  #pending: number;

  constructor(options: StoreOptions) {
    this.#database = new Database(options.directory, SCHEMA + AGENT_SCHEMA + DEPLOYMENT_SCHEMA, options.onFailure);
    this.agents = new AgentTables(this.#database);
    this.deployments = new DeploymentTables(this.#database);
    this.#options = options;
    this.#sequence = this.#number('SELECT coalesce(max(sequence), 0) AS n FROM history');
    this.#nonces = this.#number('SELECT count(*) AS n FROM nonces');
    this.#pending = this.#number('SELECT count(*) AS n FROM outbox');
  }

  get nonces(): number {
    return this.#nonces;
  }

  /** The number of entries in the outbox. */
  get pending(): number {
    return this.#pending;
  }

  /** Returns a stored value, which `create` supplies the first time. */
  setting(name: string, create: () => string): string {
    const [row] = this.#database.read<{ value: string }>('SELECT value FROM settings WHERE name = ?', name);
    if (row !== undefined) return row.value;
    const value = create();
    this.#database.write('INSERT INTO settings VALUES (?, ?)', name, value);
    return value;
  }

  environments(): EnvironmentRecord[] {
    return this.#documents('SELECT json FROM environments');
  }

  save(record: EnvironmentRecord): void {
    const json = JSON.stringify(record);
    this.#database.write('INSERT OR REPLACE INTO environments VALUES (?, ?)', record.environment, json);
  }

  /**
   * Stores an event, its outbox entry and the state after it, in one transaction.
   * @returns The number of entries that a full outbox dropped.
   */
  append(event: HistoryEvent, record: EnvironmentRecord): number {
    const { forwards, limits = LIMITS } = this.#options;
    const database = this.#database;
    const sequence = ++this.#sequence;
    const json = JSON.stringify({ sequence, ...event });
    this.save(record);
    database.write('INSERT INTO history VALUES (?, ?, ?)', sequence, event.environment, json);
    database.write('DELETE FROM history WHERE sequence <= ?', sequence - limits.forgeHistoryEntries);
    if (!forwards) return 0;
    this.#pending += database.write('INSERT INTO outbox VALUES (?, ?)', sequence, json);
    return this.removeFromOutbox(sequence - limits.forgeOutboxEntries);
  }

  /** Returns entries, newest first. */
  history({ environment, limit = DEFAULT_HISTORY_LIMIT, before = Infinity }: HistoryQuery): HistoryEntry[] {
    const rest = 'sequence < ? ORDER BY sequence DESC LIMIT ?';
    return environment === undefined
      ? this.#documents(`SELECT json FROM history WHERE ${rest}`, before, limit)
      : this.#documents(`SELECT json FROM history WHERE environment = ? AND ${rest}`, environment, before, limit);
  }

  /** Yields the entries of an environment, newest first. It reads them a page at a time. */
  *walkHistory(environment: string): Generator<HistoryEntry, undefined> {
    for (let before = Infinity; ;) {
      const page = this.history({ environment, limit: PAGE_ENTRIES, before });
      yield* page;
      if (page.length < PAGE_ENTRIES) return;
      before = page.at(-1)!.sequence;
    }
  }

  /** Returns the oldest entries of the outbox. */
  outbox(limit: number): HistoryEntry[] {
    return this.#documents('SELECT json FROM outbox ORDER BY sequence LIMIT ?', limit);
  }

  /** Removes the entries up to a sequence number, and returns how many there were. */
  removeFromOutbox(through: number): number {
    const removed = this.#database.write('DELETE FROM outbox WHERE sequence <= ?', through);
    this.#pending -= removed;
    return removed;
  }

  /**
   * Records a nonce, and returns false if it is already known. The timestamp can be part of the key because it is
   * signed too.
   */
  rememberNonce(timestamp: number, nonce: string): boolean {
    const added = this.#database.write('INSERT OR IGNORE INTO nonces VALUES (?, ?)', timestamp, nonce);
    this.#nonces += added;
    return added === 1;
  }

  forgetNoncesBefore(timestamp: number): void {
    this.#nonces -= this.#database.write('DELETE FROM nonces WHERE timestamp < ?', timestamp);
  }

  durable(): Promise<void> {
    return this.#database.durable();
  }

  close(): Promise<void> {
    return this.#database.close();
  }

  #number(sql: string): number {
    return this.#database.read<{ n: number }>(sql)[0]!.n;
  }

  /** Reads JSON columns. They are not validated again, because only the forge writes its database. */
  #documents<T>(sql: string, ...values: (string | number)[]): T[] {
    return this.#database.read<{ json: string }>(sql, ...values).map(({ json }) => JSON.parse(json) as T);
  }
}
