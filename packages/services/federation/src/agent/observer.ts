import { errorFrom } from '@hypersync/base';
import type { Election, HighestEpochOptions, Peer } from '../election/election.ts';
import type { ForgeClient } from '../protocol/forge-client.ts';
import type { ElectionMethod } from '../protocol/messages.ts';

const DEFAULT_POLL_MS = 10_000;

/** Follows the forge's leader without being a candidate, so that a witness can refer callers to the leader. */
export class Observer implements Election {
  readonly method: ElectionMethod;
  readonly #options: HighestEpochOptions;
  #reachable: boolean | null = null;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  constructor(method: ElectionMethod, options: HighestEpochOptions) {
    this.method = method;
    this.#options = options;
  }

  async start(): Promise<void> {
    if (this.#options.forge !== undefined) await this.#poll(this.#options.forge);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  peers(): readonly Peer[] {
    return [];
  }

  forgeReachable(): boolean | null {
    return this.#reachable;
  }

  async #poll(forge: ForgeClient): Promise<void> {
    const { role, environment, log, leaderPollIntervalMs = DEFAULT_POLL_MS } = this.#options;
    try {
      const { leader, address, term } = await forge.leader({ environment });
      // The forge may still name an earlier process with this node ID. Such an answer must not promote this process.
      role.setLeader(leader === role.nodeId ? null : leader, { address, fencingToken: term });
      this.#reachable = true;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (this.#reachable !== false && !this.#isStopped)
        log?.('warn', 'The forge did not say who leads.', { code, error: message });
      this.#reachable = false;
    }
    if (!this.#isStopped) this.#timer = setTimeout(() => void this.#poll(forge), leaderPollIntervalMs);
  }
}
