import { shardOf } from '../core/agent-table.ts';
import { invalidOptions } from './connection.ts';

export const isGatewayId = (id: unknown): id is string => typeof id === 'string' && /^[0-9a-f]{24}$/.test(id);

/**
 * The subjects and streams of a namespace. The ID of a messaging agent appears only as base64url, so it is always one
 * literal token. Capabilities and group names never appear in a subject.
 */
export class Subjects {
  readonly registryStream: string;
  readonly presenceStream: string;
  readonly allAgents: string;
  /**
   * The subject of the registry's ID. It matches `allAgents`, but cannot be an agent's subject, because a shard is a
   * number.
   */
  readonly registryId: string;
  /** Where gateways announce that their agents have changed. */
  readonly changes: string;
  readonly #prefix: string;

  constructor(namespace = 'default') {
    if (!/^[a-z0-9][a-z0-9-]{0,31}$/.test(namespace))
      throw invalidOptions('A namespace must have 1 to 32 lowercase letters, digits and hyphens.');
    this.#prefix = `hypersync.agents.${namespace}`;
    this.registryStream = `HYPERSYNC_AGENTS_${namespace}`;
    this.presenceStream = `HYPERSYNC_GATEWAYS_${namespace}`;
    this.allAgents = `${this.#prefix}.agent.*.*`;
    this.registryId = `${this.#prefix}.agent.registry.id`;
    this.changes = `${this.#prefix}.changes`;
  }

  agent(id: string): string {
    return `${this.#prefix}.agent.${shardOf(id)}.${Buffer.from(id).toString('base64url')}`;
  }

  presence(gateway: string): string {
    return `${this.#prefix}.presence.${gateway}`;
  }

  /** Where others record that they have ended a gateway's presence. It expires like a heartbeat. */
  revocation(gateway: string): string {
    return this.presence(`revoked-${gateway}`);
  }

  /** Where a gateway says whether it is open or closing. */
  liveness(gateway: string): string {
    return `${this.#prefix}.liveness.${gateway}`;
  }

  /** Where a gateway receives batches of messages. */
  inbox(gateway: string): string {
    return `${this.#prefix}.inbox.${gateway}`;
  }

  /** Where a gateway answers queries for its agents. */
  query(gateway: string): string {
    return `${this.#prefix}.query.${gateway}`;
  }
}
