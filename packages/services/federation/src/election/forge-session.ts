import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, systemRandom, type HyperSyncError } from '@hypersync/base';
import { equalJitter } from '@hypersync/base/backoff';
import type { ForgeClient } from '../protocol/forge-client.ts';
import type { AgentIdentity, ElectionMethod, Heartbeat, HeartbeatAnswer, LeaderAnswer } from '../protocol/messages.ts';
import type { Settings } from './settings.ts';
import { pause } from '../protocol/waiting.ts';
import { ForgeWorkloadReporter } from './forge-workload.ts';
import { isClockError } from './wrong-clock.ts';

/** How often the agent's state is compared with what the forge was told. */
const CHANGE_CHECK_MS = 500;
/** The longest delay before a failed request is repeated. */
const RETRY_MS = 2000;
/**
 * The longest time between polls with `consensus-lease`. Polls let the agent notice that the forge has restarted, and
 * show the forge that a leader is alive.
 */
const LEASE_POLL_MS = { leader: 2000, witness: 10_000 };

/** The part of a heartbeat that changes while an agent runs. The forge is told of a change at once. */
type AgentState = Pick<
  Heartbeat,
  'leadingTerm' | 'engine' | 'epoch' | 'stopping' | 'resignedTerm' | 'needsTerm' | 'hasDeadline'
>;

/** The part of an election method that decides what to tell the forge, and what to do with its answers. */
export interface ForgeHandler {
  readonly method: ElectionMethod;
  /** The longest time between two requests. If no heartbeat or report is due by then, the agent asks who leads. */
  readonly contactIntervalMs: number;
  /** Returns the winner to report, given the active peers. */
  winner(peers: HeartbeatAnswer['peers']): string | null;
  /** @param sentAt When the heartbeat was sent, on the monotonic clock. */
  onHeartbeat?(answer: HeartbeatAnswer, sentAt: number): void;
  onLeader?(answer: LeaderAnswer): void;
  onFailure?(error: HyperSyncError): void;
  /** Returns what the forge may have missed or lost. */
  past?(): Pick<Heartbeat, 'ledOffline' | 'knownTerm'>;
  state?(): Omit<AgentState, 'leadingTerm' | 'engine'>;
}

/** Sends an agent's heartbeats, reports and polls. It sends one request at a time, so answers arrive in order. */
export class ForgeSession {
  readonly #forge: ForgeClient;
  readonly #settings: Settings;
  readonly #handler: ForgeHandler;
  readonly #identity: AgentIdentity;
  readonly #workload: ForgeWorkloadReporter;
  #wake = new AbortController();
  #heartbeatAt = 0;
  #electionAt = 0;
  /** The state in the last heartbeat that the forge accepted. */
  #announced: AgentState | undefined;
  #leaseExpiresAt = 0;
  #hasJoined = false;
  #failure: HyperSyncError | undefined;
  #reachable = false;

  constructor(forge: ForgeClient, settings: Settings, handler: ForgeHandler) {
    this.#forge = forge;
    this.#settings = settings;
    this.#handler = handler;
    const { environment, self, instanceId } = settings;
    this.#identity = { environment, nodeId: self.nodeId, instanceId };
    this.#workload = new ForgeWorkloadReporter(forge, this.#identity, settings);
  }

  /** Whether the forge answered the last request. A refusal counts as an answer. */
  get reachable(): boolean {
    return this.#reachable;
  }

  /** Sends the requests that are due, or else a poll. Returns the error if one of them failed. */
  async exchange(): Promise<HyperSyncError | undefined> {
    try {
      await this.#send();
      if (this.#failure !== undefined) this.#settings.log('info', 'The forge accepts requests again.');
      this.#failure = undefined;
      this.#reachable = true;
      await this.#workload.flush();
    } catch (error) {
      this.#fail(errorFrom(error));
    }
    return this.#failure;
  }

  /** Calls `exchange` whenever a request is due, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.#wake.abort(), { once: true });
    for (;;) {
      await this.#untilDue(signal);
      if (signal.aborted) return;
      await this.exchange();
    }
  }

  /** Sends a heartbeat now if the role has changed since the last one. */
  announceRole(): void {
    this.#wake.abort();
  }

  /** Tells the forge that this agent is gone. If that fails, the agent becomes stale instead. */
  async leave(): Promise<void> {
    if (!this.#hasJoined) return;
    this.#hasJoined = false;
    if (this.#failure === undefined) await this.#workload.flush();
    try {
      await this.#forge.leave(this.#identity);
    } catch (error) {
      this.#settings.log('warn', 'Could not sign off from the forge.', { error: errorFrom(error).message });
    }
  }

  #state(): AgentState {
    const { role, self, workload } = this.#settings;
    return {
      leadingTerm: role.fencingToken(),
      engine: workload().engine,
      epoch: self.epoch,
      ...this.#handler.state?.(),
    };
  }

  #hasStateChanged(): boolean {
    return !isDeepStrictEqual(this.#state(), this.#announced);
  }

  #contactIntervalMs(): number {
    const { method, contactIntervalMs } = this.#handler;
    if (method === 'highest-epoch') return contactIntervalMs;
    return Math.min(contactIntervalMs, LEASE_POLL_MS[this.#settings.role.amLeader() ? 'leader' : 'witness']);
  }

  /**
   * Waits until a request is due or the agent's state has changed. After a failure, it waits for the retry delay
   * instead.
   */
  async #untilDue(signal: AbortSignal): Promise<void> {
    if (this.#failure !== undefined) {
      const retryMs = equalJitter(RETRY_MS, systemRandom);
      return pause(Math.min(retryMs, this.#contactIntervalMs(), this.#settings.heartbeatIntervalMs), signal);
    }
    const dueAt = Math.min(performance.now() + this.#contactIntervalMs(), this.#heartbeatAt, this.#electionAt);
    while (!signal.aborted && performance.now() < dueAt) {
      if (this.#hasStateChanged() || this.#workload.hasChanged()) return;
      this.#wake = new AbortController();
      await pause(Math.min(CHANGE_CHECK_MS, dueAt - performance.now()), this.#wake.signal);
    }
  }

  /** Whether the answer to a poll shows that the forge has lost or not accepted this agent's last heartbeat. */
  #needsHeartbeat({ needsHeartbeat, instanceId, term }: LeaderAnswer): boolean {
    if (needsHeartbeat === true) return true;
    const recordedTerm = instanceId === this.#identity.instanceId ? term : null;
    return this.#handler.method === 'consensus-lease' && recordedTerm !== this.#settings.role.fencingToken();
  }

  async #send(): Promise<void> {
    const now = performance.now();
    const isDue = now >= Math.min(this.#heartbeatAt, this.#electionAt);
    // After a failure, the forge must hear what this agent has been doing before the agent acts on a new answer.
    if (!isDue && this.#failure === undefined && !this.#hasStateChanged()) {
      const answer = await this.#forge.leader(this.#identity);
      if (!this.#needsHeartbeat(answer)) return this.#acceptLeader(answer);
    }
    const { peers } = await this.#sendHeartbeat((heartbeat) => this.#forge.heartbeat(heartbeat));
    if (now < this.#electionAt) return;
    const leader = this.#handler.winner(peers);
    await this.#sendHeartbeat((heartbeat) => this.#forge.report({ ...heartbeat, leader }));
    this.#electionAt = now + this.#settings.electionIntervalMs;
  }

  async #sendHeartbeat(send: (heartbeat: Heartbeat) => Promise<HeartbeatAnswer>): Promise<HeartbeatAnswer> {
    const { self, staleAfterMs, heartbeatIntervalMs } = this.#settings;
    const sentAt = performance.now();
    const state = this.#state();
    const answer = await send({
      ...this.#identity,
      ...self,
      ...state,
      method: this.#handler.method,
      staleAfterMs,
      contactIntervalMs: this.#contactIntervalMs(),
      ...this.#handler.past?.(),
    });
    this.#hasJoined = true;
    this.#announced = state;
    this.#workload.onAnswer(answer);
    // Only heartbeats renew a leadership, so the next one is due well before the deadline.
    this.#heartbeatAt = sentAt + Math.min(heartbeatIntervalMs, staleAfterMs / 2);
    this.#handler.onHeartbeat?.(answer, sentAt);
    this.#acceptLeader(answer.leader);
    return answer;
  }

  #acceptLeader(answer: LeaderAnswer): void {
    this.#handler.onLeader?.(answer);
    this.#leaseExpiresAt = performance.now() + (answer.lease?.expiresInMs ?? 0);
    this.#settings.role.setLeaseToken(answer.term, answer.lease?.token ?? null);
  }

  #fail(error: HyperSyncError): void {
    const { role, log } = this.#settings;
    this.#reachable = error.code !== codes.forgeUnreachable;
    if (error.code !== this.#failure?.code || isClockError(error) !== isClockError(this.#failure)) {
      const fields = { code: error.code, error: error.message, hint: error.hint };
      if (isClockError(error)) log('warn', 'The clock disagrees with the forge or its certificate. Retrying.', fields);
      else if (this.#reachable) log('error', 'The forge refused a request.', fields);
      else log('warn', 'The forge is unreachable.', fields);
    }
    this.#failure = error;
    const term = role.fencingToken();
    if (term !== null && performance.now() >= this.#leaseExpiresAt) role.setLeaseToken(term, null);
    this.#handler.onFailure?.(error);
  }
}
