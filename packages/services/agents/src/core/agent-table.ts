import type { CheckedQuery, Profile } from './checks.ts';
import type { Delivery } from './delivery.ts';
import type { AgentHandler } from './types.ts';

const SHARDS = 256;

/** Returns the shard of an ID: its FNV-1a hash, folded to a byte. Page order and NATS subjects depend on it. */
export function shardOf(id: string): number {
  let hash = 0x811c9dc5;
  for (let i = 0; i < id.length; i++) hash = Math.imul(hash ^ id.charCodeAt(i), 0x01000193);
  return (hash ^ (hash >>> 8) ^ (hash >>> 16) ^ (hash >>> 24)) & (SHARDS - 1);
}

/** The order of listings: by shard, then by ID. */
export const inPageOrder = (a: { readonly id: string }, b: { readonly id: string }): number =>
  shardOf(a.id) - shardOf(b.id) || (a.id < b.id ? -1 : 1);

/** The unhandled messages of one agent. The first is the one that its handler has. */
export interface Mailbox {
  readonly agent: HostedAgent;
  readonly queue: Delivery[];
  bytes: number;
}

/** A messaging agent that is registered on this gateway. */
export interface HostedAgent {
  readonly id: string;
  readonly profile: Profile;
  readonly handler: AgentHandler;
  /** An idle agent has no mailbox. */
  mailbox: Mailbox | null;
}

type Index = Map<string, Set<HostedAgent>>;

interface Shard {
  readonly agents: Map<string, HostedAgent>;
  readonly capabilities: Index;
  readonly groups: Index;
}

/**
 * The agents of one gateway, indexed by ID, capability and group. Sharding keeps each rehash short, and a page sorts
 * only the shards that it covers. Agents with the same capabilities and groups share one profile.
 */
export class AgentTable {
  #shards = emptyShards();
  readonly #profiles = new Map<string, { readonly profile: Profile; users: number }>();

  get size(): number {
    return this.#shards.reduce((sum, { agents }) => sum + agents.size, 0);
  }

  get(id: string): HostedAgent | undefined {
    return this.#shards[shardOf(id)]!.agents.get(id);
  }

  /** Adds an agent whose ID is not in the table. */
  add(id: string, profile: Profile, handler: AgentHandler): void {
    const key = keyOf(profile);
    const shared = this.#profiles.get(key) ?? { profile, users: 0 };
    if (shared.users++ === 0) this.#profiles.set(key, shared);
    const agent = { id, profile: shared.profile, handler, mailbox: null };
    const shard = this.#shards[shardOf(id)]!;
    shard.agents.set(id, agent);
    addTo(shard.capabilities, shared.profile.capabilities, agent);
    addTo(shard.groups, shared.profile.groups, agent);
  }

  remove(id: string): HostedAgent | undefined {
    const shard = this.#shards[shardOf(id)]!;
    const agent = shard.agents.get(id);
    if (agent === undefined) return undefined;
    shard.agents.delete(id);
    removeFrom(shard.capabilities, agent.profile.capabilities, agent);
    removeFrom(shard.groups, agent.profile.groups, agent);
    const key = keyOf(agent.profile);
    if (--this.#profiles.get(key)!.users === 0) this.#profiles.delete(key);
    return agent;
  }

  /** Returns the agents of a page and, if there is one, the first agent of the next page. */
  page({ capability, after, limit }: CheckedQuery): HostedAgent[] {
    let found: HostedAgent[] = [];
    const first = after === undefined ? 0 : shardOf(after);
    for (let i = first; i < SHARDS && found.length <= limit; i++) {
      const { agents, capabilities } = this.#shards[i]!;
      const matches = [...(capability === undefined ? agents.values() : (capabilities.get(capability) ?? []))];
      const remaining = i === first && after !== undefined ? matches.filter(({ id }) => id > after) : matches;
      found = found.concat(remaining.sort((a, b) => (a.id < b.id ? -1 : 1)));
    }
    return found.slice(0, limit + 1);
  }

  *members(group: string): Generator<HostedAgent> {
    for (const { groups } of this.#shards) yield* groups.get(group) ?? [];
  }

  *all(): Generator<HostedAgent> {
    for (const { agents } of this.#shards) yield* agents.values();
  }

  clear(): void {
    this.#shards = emptyShards();
    this.#profiles.clear();
  }
}

const emptyShards = (): readonly Shard[] =>
  Array.from({ length: SHARDS }, () => ({ agents: new Map(), capabilities: new Map(), groups: new Map() }));

const keyOf = ({ capabilities, groups }: Profile): string => `${capabilities.join()} ${groups.join()}`;

function addTo(index: Index, tags: readonly string[], agent: HostedAgent): void {
  for (const tag of tags) if (index.get(tag)?.add(agent) === undefined) index.set(tag, new Set([agent]));
}

function removeFrom(index: Index, tags: readonly string[], agent: HostedAgent): void {
  for (const tag of tags) {
    const agents = index.get(tag)!;
    agents.delete(agent);
    if (agents.size === 0) index.delete(tag);
  }
}
