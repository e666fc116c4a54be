import { codes, HyperSyncError, LIMITS } from '@hypersync/base';
import type { DeploymentPage, DeploymentQuery } from '../protocol/messages.ts';
import type { DeploySummary } from '../protocol/workload.ts';
import type { Database } from './database.ts';

/** A page of the largest records stays below `LIMITS.answerBytes`, even if JSON escapes every character. */
const PAGE_RECORDS = 8;

/** The tables of deployments. They are created when they are missing, so they need no format number of their own. */
export const DEPLOYMENT_SCHEMA = `
  CREATE TABLE IF NOT EXISTS deployments (environment TEXT, name TEXT, json TEXT NOT NULL, PRIMARY KEY (environment, name));
  CREATE TABLE IF NOT EXISTS recent_deploys (environment TEXT PRIMARY KEY, json TEXT NOT NULL);`;

/** Stores what each environment should run, and its latest deploys. */
export class DeploymentTables {
  readonly #database: Database;
  readonly #maxBytes: number;

  constructor(database: Database, maxBytes: number = LIMITS.forgeDeploymentBytes) {
    this.#database = database;
    this.#maxBytes = maxBytes;
  }

  list({ environment, after = '' }: DeploymentQuery): DeploymentPage {
    const sql = 'SELECT name, json FROM deployments WHERE environment = ? AND name > ? ORDER BY name LIMIT ?';
    const rows = this.#database.read<{ name: string; json: string }>(sql, environment, after, PAGE_RECORDS);
    const records = rows.map(({ name, json }) => ({ name, record: JSON.parse(json) as string }));
    return { records, next: rows[PAGE_RECORDS - 1]?.name ?? null };
  }

  /** @throws HS-2504 if the record is too large, HS-2515 if there is no room for it. */
  put(environment: string, name: string, record: string): void {
    if (Buffer.byteLength(record) > LIMITS.deploymentRecordBytes) {
      const message = `The record of container "${name}" exceeds the limit of ${LIMITS.deploymentRecordBytes} bytes.`;
      throw new HyperSyncError(codes.messageTooLarge, message, { hint: 'Deploy it with fewer or shorter settings.' });
    }
    const json = JSON.stringify(record);
    this.#checkRoom(environment, name, Buffer.byteLength(json));
    this.#database.write('INSERT OR REPLACE INTO deployments VALUES (?, ?, ?)', environment, name, json);
  }

  delete(environment: string, name: string): void {
    this.#database.write('DELETE FROM deployments WHERE environment = ? AND name = ?', environment, name);
  }

  /** Returns the latest deploys, newest first. */
  recentDeploys(environment: string): DeploySummary[] {
    const sql = 'SELECT json FROM recent_deploys WHERE environment = ?';
    const [row] = this.#database.read<{ json: string }>(sql, environment);
    // Only `addDeploys` writes this column.
    return row === undefined ? [] : (JSON.parse(row.json) as DeploySummary[]);
  }

  /** Merges an agent's deploys with those that are known, and keeps the latest. */
  addDeploys(environment: string, reported: readonly DeploySummary[]): void {
    const known = this.recentDeploys(environment);
    const byId = new Map([...reported, ...known].map((deploy) => [deploy.id, deploy]));
    if (byId.size === known.length) return;
    const newestFirst = [...byId.values()].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
    const json = JSON.stringify(newestFirst.slice(0, LIMITS.federationDeploys));
    this.#database.write('INSERT OR REPLACE INTO recent_deploys VALUES (?, ?)', environment, json);
  }

  #checkRoom(environment: string, name: string, bytes: number): void {
    const sql = `SELECT total(environment = ?) AS records, total(octet_length(json)) AS bytes
      FROM deployments WHERE environment != ? OR name != ?`;
    const others = this.#database.read<{ records: number; bytes: number }>(sql, environment, environment, name)[0]!;
    const hint = 'Remove the containers that are no longer needed.';
    if (others.records >= LIMITS.federationContainers) {
      const message = `Environment "${environment}" already records ${LIMITS.federationContainers} containers.`;
      throw new HyperSyncError(codes.forgeFull, message, { hint });
    }
    if (others.bytes + bytes > this.#maxBytes) {
      const message = `The forge's deployment records would exceed the limit of ${this.#maxBytes} bytes.`;
      throw new HyperSyncError(codes.forgeFull, message, { hint });
    }
  }
}
