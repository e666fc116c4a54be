import { randomBytes } from 'node:crypto';
import type { HyperSyncError } from '@hypersync/base';
import { AgentTable, inPageOrder, type HostedAgent, type Respond } from './agent-table.ts';
import type { CheckedQuery, Envelope } from './checks.ts';
import { gatewayClosed } from './errors.ts';
import { Mailboxes } from './mailboxes.ts';
import { OpenRequests } from './open-requests.ts';
import type { AgentInfo, AgentPage } from './types.ts';

/** The options of a gateway, with their defaults applied. */
export interface HostSettings {
  readonly timeoutMs: number;
  readonly onError: (error: HyperSyncError) => void;
}

/**
 * What became of a message: a mailbox accepted it, the agent is not on this gateway, or a mailbox limit was reached.
 */
export type DeliveryStatus = 'accepted' | 'absent' | 'full';
export type GroupCounts = readonly [delivered: number, dropped: number];

/**
 * The part that both kinds of gateway share: the messaging agents in this process, their mailboxes and the open
 * requests.
 */
export class AgentHost {
  readonly id = randomBytes(12).toString('hex');
  readonly agents = new AgentTable();
  readonly requests = new OpenRequests();
  readonly #mailboxes: Mailboxes;
  isClosed = false;

  constructor({ onError }: HostSettings) {
    this.#mailboxes = new Mailboxes(onError);
  }

  assertOpen(): void {
    if (this.isClosed) throw gatewayClosed();
  }

  describe({ id, profile }: HostedAgent): AgentInfo {
    return { id, capabilities: profile.capabilities, groups: profile.groups, gateway: this.id, presence: 'online' };
  }

  /** Returns this host's candidates for a page. See {@link pageOf}. */
  candidates(query: CheckedQuery): AgentInfo[] {
    return this.agents.page(query).map((agent) => this.describe(agent));
  }

  /** Offers a message to an agent. With `respond`, it is a request. */
  deliver({ to, from, payload }: Envelope, respond?: Respond): DeliveryStatus {
    const agent = this.agents.get(to);
    if (agent === undefined) return 'absent';
    const kind = respond === undefined ? 'direct' : 'request';
    return this.#mailboxes.offer(agent, { kind, to, from, group: null, payload }, respond) ? 'accepted' : 'full';
  }

  deliverToGroup({ to: group, from, payload }: Envelope): GroupCounts {
    let [delivered, dropped] = [0, 0];
    for (const agent of this.agents.members(group)) {
      if (this.#mailboxes.offer(agent, { kind: 'group', to: agent.id, from, group, payload })) delivered++;
      else dropped++;
    }
    return [delivered, dropped];
  }

  close(): void {
    this.isClosed = true;
    this.#mailboxes.close();
    this.requests.close();
    this.agents.clear();
  }
}

/**
 * Builds a page from the candidates of one or more hosts. Each host offers up to `limit` + 1 agents, which shows
 * whether a next page exists.
 */
export function pageOf(candidates: readonly AgentInfo[], limit: number, unreachable: readonly string[]): AgentPage {
  const agents = candidates.toSorted(inPageOrder).slice(0, limit);
  return { agents, next: candidates.length > limit ? agents.at(-1)!.id : null, unreachable };
}
