import { codes, type HyperSyncError } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { refuseEmptyNames } from '../protocol/empty-names.ts';
import type { HeartbeatAnswer, LeaderAnswer, OfflineLeadership } from '../protocol/messages.ts';
import { compareCandidates } from '../protocol/ranking.ts';
import type { Election, HighestEpochOptions, Peer } from './election.ts';
import { ForgeSession } from './forge-session.ts';
import { RoleDriver } from './role-driver.ts';
import { settingsOf, type Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';
import { isClockError, StartTime } from './wrong-clock.ts';

const DEFAULT_POLL_INTERVAL_MS = 10_000;
/** Added to the time after which the forge frees a node ID, so that the second attempt does not come too early. */
const RETRY_MARGIN_MS = 100;
/** The part of the stale threshold for which a heartbeat lets a leader act. The rest allows for clock drift. */
const LEASE_FRACTION = 0.9;

export const HIGHEST_EPOCH_OPTIONS: OptionRules<HighestEpochOptions> = {
  leaderPollIntervalMs: 'positive?',
  selfElection: 'boolean?',
  role: 'object',
  environment: 'string',
  address: 'string|null?',
  priority: 'number?',
  preferredLeader: 'string?',
  epoch: 'number?',
  forge: 'object?',
  heartbeatIntervalMs: 'positive?',
  staleAfterMs: 'positive?',
  electionIntervalMs: 'positive?',
  workload: 'function?',
  log: 'function?',
};

/**
 * Follows the forge, which appoints the best-ranked agent among those whose heartbeats reach it. A leader that is cut
 * off steps down before the forge considers it stale. With `selfElection` it stays, and a witness that is cut off
 * elects itself, so a partition can produce two leaders.
 */
export class HighestEpochElection implements Election {
  readonly method = 'highest-epoch';
  readonly #settings: Settings;
  readonly #session: ForgeSession | undefined;
  readonly #driver: RoleDriver;
  /** The start time by which the agent ranks, unless the option `epoch` sets one. */
  readonly #startTime: StartTime | undefined;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;
  #peers: HeartbeatAnswer['peers'] = [];
  /** When the forge last answered a heartbeat, or else when this election started. */
  #heardAt = 0;
  /** When the last answered heartbeat was sent. The wall clock is kept too, because only it counts a suspension. */
  #renewedAt = { monotonic: -Infinity, wall: -Infinity };
  readonly #electsItself: boolean;
  /** The highest term that the forge has named. */
  #term = 0;
  /** The term that the forge has set aside for this agent to elect itself with, and gives to no other agent. */
  #reservedTerm: number | undefined;
  #isRefused = false;
  /** When this agent led without reaching the forge. The forge has not been told yet. */
  #offline: { readonly from: number; readonly to?: number } | undefined;

  constructor(options: HighestEpochOptions) {
    checkOptions('HighestEpochElection', options, HIGHEST_EPOCH_OPTIONS);
    refuseEmptyNames('HighestEpochElection', options);
    this.#settings = settingsOf(options);
    this.#electsItself = options.selfElection ?? false;
    this.#driver = new RoleDriver(this.#settings, {
      closing: this.#stopping.signal,
      remainingMs: () => this.#remainingMs(),
      onChange: () => this.#onDemotionProgress(),
    });
    this.#startTime = options.epoch === undefined ? new StartTime() : undefined;
    this.#session =
      options.forge &&
      new ForgeSession(options.forge, this.#settings, {
        method: this.method,
        contactIntervalMs: options.leaderPollIntervalMs ?? DEFAULT_POLL_INTERVAL_MS,
        winner: (peers) => this.#ranked(peers)[0]!.nodeId,
        onHeartbeat: (answer, sentAt) => this.#onHeartbeat(answer, sentAt),
        onLeader: (answer) => this.#follow(answer),
        onFailure: (error) => this.#onFailure(error),
        past: () => ({ ledOffline: this.#ledOffline(), knownTerm: Math.max(this.#term, this.#reservedTerm ?? 0) }),
        state: () => ({
          epoch: this.#startTimeSeconds(),
          stopping: this.#driver.isStopping,
          resignedTerm: this.#driver.resignedTerm,
          hasDeadline: !this.#electsItself,
          needsTerm: this.#electsItself && (this.#reservedTerm ?? 0) <= this.#term,
        }),
      });
  }

  async start(): Promise<void> {
    const session = this.#session;
    if (session === undefined) {
      this.#settings.log('warn', 'No forge is configured, so this agent runs alone and leads.');
      this.#driver.lead(this.#term);
      return;
    }
    this.#heardAt = performance.now();
    const joined = this.#join(session);
    this.#running = joined.then(
      () => session.run(this.#stopping.signal),
      // A failure to join is thrown below.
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

  /**
   * Makes the first contact with the forge. A node ID in use may belong to this agent's previous process, so only a
   * second refusal proves a duplicate, and only if the other process is still in contact with the forge.
   */
  async #join(session: ForgeSession): Promise<void> {
    const { signal } = this.#stopping;
    let error = await session.exchange();
    for (let refusals = 1; error?.code === codes.duplicateNodeId; refusals++) {
      if (refusals > 1 && error.details['isSilent'] !== true) break;
      const waitMs = (Number(error.details['retryAfterMs']) || 0) + RETRY_MARGIN_MS;
      this.#settings.log('warn', 'The forge knows another process with this node ID. Waiting for it.', { waitMs });
      await pause(waitMs, signal);
      if (signal.aborted) return;
      error = await session.exchange();
    }
    if (error !== undefined && error.code !== codes.forgeUnreachable && !isClockError(error)) throw error;
  }

  async #stop(): Promise<void> {
    const { role } = this.#settings;
    this.#stopping.abort();
    this.#driver.follow(null, { reason: 'stopped' });
    await Promise.all([role.settled(), this.#running]);
    await this.#session?.leave();
  }

  #startTimeSeconds(): number {
    return this.#startTime?.update() ?? this.#settings.self.epoch;
  }

  /**
   * Returns the peers and this agent, best first. The forge's order is kept if it includes this agent, because the
   * forge also knows of engines and switchovers.
   */
  #ranked(peers: readonly Peer[]): Peer[] {
    const self = { ...this.#settings.self, epoch: this.#startTimeSeconds() };
    const index = peers.findIndex(({ nodeId }) => nodeId === self.nodeId);
    return index >= 0 ? peers.with(index, self) : [self, ...peers].sort((a, b) => compareCandidates(a, b, this.method));
  }

  /** Returns how much longer this agent may lead without another heartbeat. */
  #remainingMs(): number {
    const { staleAfterMs } = this.#settings;
    // Such a leadership has no deadline, but guarded commands stop if the agent is unresponsive until it is stale.
    if (this.#session === undefined || this.#electsItself) return staleAfterMs;
    const { monotonic, wall } = this.#renewedAt;
    return LEASE_FRACTION * staleAfterMs - Math.max(performance.now() - monotonic, Date.now() - wall);
  }

  #onHeartbeat({ peers, reservedTerm }: HeartbeatAnswer, sentAt: number): void {
    this.#startTime?.confirm();
    this.#peers = peers;
    this.#heardAt = performance.now();
    this.#renewedAt = { monotonic: sentAt, wall: Date.now() - (this.#heardAt - sentAt) };
    this.#reservedTerm = reservedTerm ?? this.#reservedTerm;
    this.#isRefused = false;
    this.#offline = undefined;
  }

  #follow({ leader, instanceId, address, term }: LeaderAnswer): void {
    const { role } = this.#settings;
    if (this.#stopping.signal.aborted) return;
    const driver = this.#driver;
    this.#term = Math.max(this.#term, term);
    // The forge names no leader while it waits for this agent to step down.
    if (leader === null) driver.follow(null, { reason: 'resigned' });
    else if (leader !== role.nodeId) driver.follow(leader, { address, fencingToken: term });
    else if (instanceId !== this.#settings.instanceId) driver.follow(null);
    else if (term !== driver.resignedTerm) driver.lead(term);
  }

  /**
   * Tells the forge that a leadership has ended, or that its hooks and commands have stopped. An agent that runs alone
   * leads again once they have stopped.
   */
  #onDemotionProgress(): void {
    const { role } = this.#settings;
    if (this.#stopping.signal.aborted) return;
    if (this.#offline !== undefined && !role.amLeader()) this.#offline = { to: performance.now(), ...this.#offline };
    if (this.#session !== undefined) this.#session.announceRole();
    else if (!this.#driver.isStopping) this.#driver.lead(this.#term);
  }

  #onFailure(error: HyperSyncError): void {
    const { role, staleAfterMs, log } = this.#settings;
    if (this.#stopping.signal.aborted) return;
    if (error.code === codes.duplicateNodeId) this.#driver.follow(null, { reason: 'expired' });
    if (!this.#electsItself) return;
    const now = performance.now();
    const term = this.#reservedTerm;
    const isStale = now - this.#heardAt >= staleAfterMs;
    // A forge that refuses this agent is running and will appoint another agent, so this agent must not elect itself
    // until the forge accepts a heartbeat again.
    this.#isRefused ||= error.code !== codes.forgeUnreachable || isClockError(error);
    if (this.#isRefused && isStale) {
      this.#driver.follow(null, { reason: 'expired' });
    } else if (isStale && term !== undefined && !role.amLeader() && !this.#driver.isStopping) {
      log('warn', 'All peers are stale without the forge, so this agent elects itself.', { term });
      this.#driver.lead(term);
    }
    if (role.amLeader()) this.#offline = { from: this.#offline?.from ?? now };
  }

  #ledOffline(): OfflineLeadership | undefined {
    if (this.#offline === undefined) return undefined;
    const now = performance.now();
    const { from, to = now } = this.#offline;
    return { startedMsAgo: Math.round(now - from), endedMsAgo: Math.round(now - to) };
  }
}
