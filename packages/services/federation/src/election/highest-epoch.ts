import { codes, type HyperSyncError } from '@hypersync/base';
import type { HeartbeatAnswer, LeaderAnswer, OfflineLeadership } from '../protocol/messages.ts';
import { compareCandidates } from '../protocol/ranking.ts';
import type { Election, HighestEpochOptions, Peer } from './election.ts';
import { ForgeSession } from './forge-session.ts';
import { settingsOf, type Settings } from './settings.ts';
import { pause } from './waiting.ts';

const DEFAULT_POLL_INTERVAL_MS = 10_000;
/** Added to the time after which the forge frees a node ID, so that the second attempt does not come too early. */
const RETRY_MARGIN_MS = 100;

/**
 * Elects the best-ranked agent among those whose heartbeats reach the forge. There is no quorum: an agent that cannot
 * reach the forge sees its peers become stale and elects itself, so a partition can produce two leaders.
 */
export class HighestEpochElection implements Election {
  readonly method = 'highest-epoch';
  readonly #settings: Settings;
  readonly #session: ForgeSession | undefined;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;
  #peers: HeartbeatAnswer['peers'] = [];
  /** When the forge last answered a heartbeat, or else when this election started. */
  #heardAt = 0;
  /** The forge's last known term. An agent that elects itself reuses it, so it never outranks an appointed leader. */
  #term = 0;
  #isRefused = false;
  /** When this agent led without reaching the forge. The forge has not been told yet. */
  #offline: { readonly from: number; readonly to?: number } | undefined;

  constructor(options: HighestEpochOptions) {
    this.#settings = settingsOf(options);
    this.#session =
      options.forge &&
      new ForgeSession(options.forge, this.#settings, {
        method: this.method,
        contactIntervalMs: options.leaderPollIntervalMs ?? DEFAULT_POLL_INTERVAL_MS,
        winner: (peers) => this.#ranked(peers)[0]!.nodeId,
        onPeers: (peers) => this.#onPeers(peers),
        onLeader: (answer) => this.#follow(answer),
        onFailure: (error) => this.#onFailure(error),
        ledOffline: () => this.#ledOffline(),
      });
  }

  async start(): Promise<void> {
    const session = this.#session;
    if (session === undefined) {
      this.#settings.log('warn', 'No forge is configured, so this agent runs alone and leads.');
      this.#lead(this.#term);
      return;
    }
    this.#heardAt = performance.now();
    const joined = this.#join(session);
    this.#running = joined.then(
      () => session.run(this.#stopping.signal),
      () => {},
    );
    await joined;
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop());
  }

  peers(): readonly Peer[] {
    const elapsedMs = performance.now() - this.#heardAt;
    return this.#ranked(this.#peers.filter(({ silentMs }) => silentMs + elapsedMs <= this.#settings.staleAfterMs));
  }

  forgeReachable(): boolean | null {
    return this.#session?.reachable ?? null;
  }

  /** A node ID in use may belong to this agent's previous process, so only a second refusal proves a duplicate. */
  async #join(session: ForgeSession): Promise<void> {
    const { signal } = this.#stopping;
    let error = await session.exchange();
    if (error?.code === codes.duplicateNodeId) {
      const waitMs = (Number(error.details['retryAfterMs']) || 0) + RETRY_MARGIN_MS;
      this.#settings.log('warn', 'The forge knows another process with this node ID. Waiting for it.', { waitMs });
      await pause(waitMs, signal);
      if (signal.aborted) return;
      error = await session.exchange();
    }
    if (error !== undefined && error.code !== codes.forgeUnreachable) throw error;
  }

  async #stop(): Promise<void> {
    const { role } = this.#settings;
    this.#stopping.abort();
    role.setLeader(null, { reason: 'stopped' });
    await Promise.all([role.settled(), this.#running]);
    await this.#session?.leave();
  }

  #ranked(peers: readonly Peer[]): Peer[] {
    const { self } = this.#settings;
    const others = peers.filter(({ nodeId }) => nodeId !== self.nodeId);
    return [self, ...others].sort((a, b) => compareCandidates(a, b, this.method));
  }

  #onPeers(peers: HeartbeatAnswer['peers']): void {
    this.#peers = peers;
    this.#heardAt = performance.now();
    this.#isRefused = false;
    this.#offline = undefined;
  }

  #follow({ leader, instanceId, address, term }: LeaderAnswer): void {
    const { role } = this.#settings;
    if (this.#stopping.signal.aborted) return;
    this.#term = term;
    if (leader !== role.nodeId) role.setLeader(leader, { address, fencingToken: term });
    else if (instanceId === this.#settings.instanceId) this.#lead(term);
    else role.setLeader(null);
  }

  #lead(fencingToken: number): void {
    const { role, self, staleAfterMs } = this.#settings;
    // Leadership has no deadline, but guarded commands stop if the agent is unresponsive for long enough to be stale.
    role.setLeader(self.nodeId, { address: self.address, fencingToken, remainingMs: () => staleAfterMs });
  }

  #onFailure(error: HyperSyncError): void {
    const { role, staleAfterMs, log } = this.#settings;
    if (this.#stopping.signal.aborted) return;
    const now = performance.now();
    const isStale = now - this.#heardAt >= staleAfterMs;
    // A forge that refuses this agent is running, and appoints another one. That holds until it accepts a heartbeat.
    this.#isRefused ||= error.code !== codes.forgeUnreachable;
    if (this.#isRefused && (isStale || error.code === codes.duplicateNodeId)) {
      role.setLeader(null, { reason: 'expired' });
      if (this.#offline !== undefined) this.#offline = { to: now, ...this.#offline };
    } else if (isStale && !role.amLeader()) {
      log('warn', 'All peers are stale without the forge, so this agent elects itself.', { term: this.#term });
      this.#lead(this.#term);
    }
    if (role.amLeader()) this.#offline ??= { from: now };
  }

  #ledOffline(): OfflineLeadership | undefined {
    if (this.#offline === undefined) return undefined;
    const now = performance.now();
    const { from, to = now } = this.#offline;
    return { startedMsAgo: Math.round(now - from), endedMsAgo: Math.round(now - to) };
  }
}
