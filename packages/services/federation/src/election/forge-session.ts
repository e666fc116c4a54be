import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import type { ForgeClient } from '../protocol/forge-client.ts';
import type {
  AgentIdentity,
  ElectionMethod,
  Heartbeat,
  HeartbeatAnswer,
  LeaderAnswer,
  OfflineLeadership,
} from '../protocol/messages.ts';
import type { Settings } from './settings.ts';
import { pause } from './waiting.ts';

/** The part of an election method that decides what to tell the forge, and what to do with its answers. */
export interface ForgeHandler {
  readonly method: ElectionMethod;
  /** The time between two requests. Those that are neither a heartbeat nor a report ask who leads. */
  readonly contactIntervalMs: number;
  /** Returns the winner to report, given the active peers. */
  winner(peers: HeartbeatAnswer['peers']): string | null;
  onPeers?(peers: HeartbeatAnswer['peers']): void;
  onLeader?(answer: LeaderAnswer): void;
  onFailure?(error: HyperSyncError): void;
  ledOffline?(): OfflineLeadership | undefined;
}

/** Sends an agent's heartbeats, reports and polls. It sends one request at a time, so answers arrive in order. */
export class ForgeSession {
  readonly #forge: ForgeClient;
  readonly #settings: Settings;
  readonly #handler: ForgeHandler;
  readonly #identity: AgentIdentity;
  #wake = new AbortController();
  #heartbeatAt = 0;
  #electionAt = 0;
  /** The term in the last heartbeat that the forge accepted. */
  #claimedTerm: number | null = null;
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
  }

  /** Whether the forge answered the last request, if only to refuse it. */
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
    } catch (error) {
      this.#fail(errorFrom(error));
    }
    return this.#failure;
  }

  /** Calls `exchange` whenever a request is due, until `signal` aborts. */
  async run(signal: AbortSignal): Promise<void> {
    for (;;) {
      this.#wake = new AbortController();
      await pause(this.#delayMs(), AbortSignal.any([signal, this.#wake.signal]));
      if (signal.aborted) return;
      await this.exchange();
    }
  }

  /** Sends a heartbeat now if the role has changed since the last one. */
  announceRole(): void {
    if (this.#hasRoleChanged()) this.#wake.abort();
  }

  /** Tells the forge that this agent is gone. If that fails, the agent becomes stale instead. */
  async leave(): Promise<void> {
    if (!this.#hasJoined) return;
    this.#hasJoined = false;
    try {
      await this.#forge.leave(this.#identity);
    } catch (error) {
      this.#settings.log('warn', 'Could not sign off from the forge.', { error: errorFrom(error).message });
    }
  }

  #hasRoleChanged(): boolean {
    return this.#settings.role.fencingToken() !== this.#claimedTerm;
  }

  #delayMs(): number {
    const { contactIntervalMs } = this.#handler;
    if (this.#failure !== undefined) return Math.min(contactIntervalMs, this.#settings.heartbeatIntervalMs);
    if (this.#hasRoleChanged()) return 0;
    return Math.min(contactIntervalMs, Math.min(this.#heartbeatAt, this.#electionAt) - performance.now());
  }

  async #send(): Promise<void> {
    const now = performance.now();
    const isDue = now >= Math.min(this.#heartbeatAt, this.#electionAt);
    // After a failure, the forge must hear what this agent has been doing before the agent acts on a new answer.
    if (!isDue && this.#failure === undefined && !this.#hasRoleChanged())
      return this.#acceptLeader(await this.#forge.leader(this.#identity));
    const { peers } = await this.#beat((heartbeat) => this.#forge.heartbeat(heartbeat));
    if (now < this.#electionAt) return;
    const leader = this.#handler.winner(peers);
    await this.#beat((heartbeat) => this.#forge.report({ ...heartbeat, leader }));
    this.#electionAt = now + this.#settings.electionIntervalMs;
  }

  async #beat(send: (heartbeat: Heartbeat) => Promise<HeartbeatAnswer>): Promise<HeartbeatAnswer> {
    const { role, self, staleAfterMs, heartbeatIntervalMs } = this.#settings;
    const { method, contactIntervalMs } = this.#handler;
    const [sentAt, leadingTerm] = [performance.now(), role.fencingToken()];
    const ledOffline = this.#handler.ledOffline?.();
    const state = { method, staleAfterMs, contactIntervalMs, leadingTerm, ledOffline };
    const answer = await send({ ...this.#identity, ...self, ...state });
    this.#hasJoined = true;
    this.#claimedTerm = leadingTerm;
    this.#heartbeatAt = sentAt + heartbeatIntervalMs;
    this.#handler.onPeers?.(answer.peers);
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
    if (error.code !== this.#failure?.code) {
      const fields = { code: error.code, error: error.message, hint: error.hint };
      if (this.#reachable) log('error', 'The forge refused a request.', fields);
      else log('warn', 'The forge is unreachable.', fields);
    }
    this.#failure = error;
    const term = role.fencingToken();
    if (term !== null && performance.now() >= this.#leaseExpiresAt) role.setLeaseToken(term, null);
    this.#handler.onFailure?.(error);
  }
}
