import type { Heartbeat } from '../protocol/messages.ts';
import type { ContainerSummary } from '../protocol/workload.ts';
import type { Database } from './database.ts';

/** The containers that an agent has reported, as far as they are kept, and their full number. */
export interface Containers {
  readonly kept: readonly ContainerSummary[];
  readonly total: number;
}

/** What the forge knows of an agent across a restart. Times are in milliseconds since the Unix epoch. */
export interface AgentRecord {
  readonly heartbeat: Heartbeat;
  readonly heartbeatAt: number;
  /** Null unless the agent is stale. */
  readonly staleSince: number | null;
  readonly containers?: Containers | undefined;
}

// The containers have their own table, so that a heartbeat does not write them again.
export const AGENT_SCHEMA = `
  CREATE TABLE IF NOT EXISTS agents (environment TEXT, node TEXT, json TEXT NOT NULL, PRIMARY KEY (environment, node));
  CREATE TABLE IF NOT EXISTS containers (
    environment TEXT, node TEXT, json TEXT NOT NULL, PRIMARY KEY (environment, node));`;

/** The agents of all environments in the forge's database. */
export class AgentTables {
  readonly #database: Database;

  constructor(database: Database) {
    this.#database = database;
  }

  list(environment: string): AgentRecord[] {
    const sql = `SELECT agents.json AS agent, containers.json AS containers
      FROM agents LEFT JOIN containers USING (environment, node) WHERE environment = ?`;
    const rows = this.#database.read<{ agent: string; containers: string | null }>(sql, environment);
    return rows.map(({ agent, containers }) => ({
      ...(JSON.parse(agent) as AgentRecord),
      containers: containers === null ? undefined : (JSON.parse(containers) as Containers),
    }));
  }

  put(record: Omit<AgentRecord, 'containers'>): void {
    const { environment, nodeId } = record.heartbeat;
    this.#database.write('INSERT OR REPLACE INTO agents VALUES (?, ?, ?)', environment, nodeId, JSON.stringify(record));
  }

  putContainers({ environment, nodeId }: Heartbeat, containers: Containers): void {
    const json = JSON.stringify(containers);
    this.#database.write('INSERT OR REPLACE INTO containers VALUES (?, ?, ?)', environment, nodeId, json);
  }

  delete({ environment, nodeId }: Heartbeat): void {
    this.#database.write('DELETE FROM agents WHERE environment = ? AND node = ?', environment, nodeId);
    this.#database.write('DELETE FROM containers WHERE environment = ? AND node = ?', environment, nodeId);
  }
}
