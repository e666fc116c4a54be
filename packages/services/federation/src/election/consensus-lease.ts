import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import type { Client } from '@hypersync/client';
import { abortable } from '@hypersync/client/abort';
import { isTransient } from '@hypersync/client/retry';
import { compareCandidates } from '../protocol/ranking.ts';
import { Campaign, RELEASE_TIMEOUT_MS } from './campaign.ts';
import { CandidateRegister, type Contender, type ElectionView, type Registration } from './candidate-register.ts';
import type { ConsensusLeaseOptions, Election, Peer } from './election.ts';
import { ForgeSession } from './forge-session.ts';
import { settingsOf, type Settings } from './settings.ts';
import { pause } from './waiting.ts';

const onRevokeFailed = bestEffortErrorHandler('Revoking the lease of a candidate');

const DEFAULT_TTL_SECONDS = 10;
/** The pause before joining again after an outage. After a refusal, the agent waits for one TTL. */
const REJOIN_MS = 250;

/**
 * Elects the holder of a lock in the cluster. Only the best-ranked witness queues for the lock, so it takes over as
 * soon as the leader's lease ends. If it outranks the leader and stays in the queue for a while, the leader resigns.
 */
export class ConsensusLeaseElection implements Election {
  readonly method = 'consensus-lease';
  readonly #settings: Settings;
  readonly #client: Client;
  readonly #register: CandidateRegister;
  readonly #session: ForgeSession | undefined;
  readonly #takeoverDelayMs: number | undefined;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;
  #candidates: readonly Registration[] = [];
  #campaign: Campaign | undefined;
  /** Aborts when the keys must be read again although none has changed. */
  #wake = new AbortController();
  /** The better candidate that is next in the queue, and since when it has been there. */
  #challenger: { readonly fencingToken: number; readonly since: number } | undefined;

  constructor(options: ConsensusLeaseOptions) {
    const settings = settingsOf(options);
    this.#settings = settings;
    this.#client = options.client;
    this.#register = new CandidateRegister(options.client, settings, options.leaseTtlSeconds ?? DEFAULT_TTL_SECONDS);
    this.#takeoverDelayMs = options.takeoverDelayMs;
    this.#session =
      options.forge &&
      new ForgeSession(options.forge, settings, {
        method: this.method,
        contactIntervalMs: settings.heartbeatIntervalMs,
        winner: () => settings.role.leaderId(),
      });
  }

  async start(): Promise<void> {
    const firstAttempt = Promise.withResolvers<HyperSyncError | undefined>();
    const participating = this.#participate(firstAttempt.resolve);
    this.#running = participating;
    const error = await firstAttempt.promise;
    if (error !== undefined && !isOutage(error)) {
      await this.stop();
      throw error;
    }
    this.#running = Promise.all([participating, this.#session?.run(this.#stopping.signal)]);
  }

  stop(): Promise<void> {
    return (this.#stopped ??= this.#stop());
  }

  peers(): readonly Peer[] {
    const peers = this.#candidates.map(({ instanceId: _instanceId, ttlSeconds: _ttlSeconds, ...peer }) => peer);
    return peers.length > 0 ? peers : [this.#settings.self];
  }

  forgeReachable(): boolean | null {
    return this.#session?.reachable ?? null;
  }

  async #stop(): Promise<void> {
    this.#stopping.abort();
    this.#campaign?.end('stopped');
    await this.#running;
    await this.#session?.leave();
  }

  /** Registers again whenever the registration ends, until the election stops. */
  async #participate(onAttempt: (error: HyperSyncError | undefined) => void): Promise<void> {
    const { signal } = this.#stopping;
    let lastCode: string | undefined;
    const onJoined = (): void => {
      lastCode = undefined;
      onAttempt(undefined);
    };
    while (!signal.aborted) {
      const error = await this.#runCandidacy(onJoined).catch(errorFrom);
      if (signal.aborted) break;
      const fields = { code: error.code, error: error.message, hint: error.hint };
      if (error.code !== lastCode) {
        if (isOutage(error)) this.#settings.log('warn', 'The cluster is unavailable. Retrying.', fields);
        else this.#settings.log('error', 'The cluster refused this agent.', fields);
      }
      lastCode = error.code;
      onAttempt(error);
      await pause(isOutage(error) ? REJOIN_MS : this.#register.self.ttlSeconds * 1000, signal);
    }
    onAttempt(undefined);
  }

  /** Stands as a candidate under one lease, and throws the reason why that ended. */
  async #runCandidacy(onJoined: () => void): Promise<never> {
    const { ttlSeconds } = this.#register.self;
    const granted = this.#client.leases.grant(ttlSeconds, { timeoutMs: ttlSeconds * 1000 });
    // A failed grant is thrown below, and a lease that cannot be revoked expires.
    const revoke = (): Promise<void> =>
      granted.then(
        (lease) => lease.revoke({ timeoutMs: RELEASE_TIMEOUT_MS }).catch(onRevokeFailed),
        () => {},
      );
    const lease = await abortable(granted, this.#stopping.signal).catch((error: unknown) => {
      void revoke();
      throw error;
    });
    try {
      const ended = AbortSignal.any([lease.signal, this.#stopping.signal]);
      await this.#register.join(lease, ended);
      this.#settings.log('info', 'Registered as a candidate in the cluster.', { ttlSeconds });
      for (;;) {
        this.#wake = new AbortController();
        const view = await this.#register.read(ended);
        ended.throwIfAborted();
        const waitMs = this.#decide(view);
        onJoined();
        if (view.isChallenged) await this.#register.refuseClaims(ended);
        await this.#register.changed(view.revision, AbortSignal.any([ended, this.#wake.signal]), waitMs);
      }
    } finally {
      this.#campaign?.end('expired');
      this.#settings.role.setLeader(null);
      this.#candidates = [];
      await Promise.all([this.#campaign?.done, revoke()]);
    }
  }

  /** Acts on the state of the election. Returns the time until it must be looked at again, if there is one. */
  #decide({ candidates, queue }: ElectionView): number | undefined {
    const { self } = this.#register;
    const isSelf = (agent: Registration | undefined): boolean => agent?.instanceId === self.instanceId;
    if (!candidates.some(isSelf))
      throw new HyperSyncError(codes.leaseNotFound, `The registration of agent "${self.nodeId}" was deleted.`);
    this.#candidates = candidates.toSorted((a, b) => compareCandidates(a, b, this.method));
    const [head, next] = queue;
    if (this.#campaign?.isLeading === true) return this.#considerResigning(isSelf(head?.agent) ? next : undefined);

    // Only a campaign promotes this agent. A key with its node ID may be left from an earlier lease or process.
    const leader = head?.agent?.nodeId === self.nodeId ? undefined : head?.agent;
    this.#settings.role.setLeader(leader?.nodeId ?? null, {
      address: leader?.address,
      fencingToken: head?.fencingToken,
    });
    const standby = this.#candidates.find(({ instanceId }) => instanceId !== head?.agent?.instanceId);
    if (isSelf(standby) || isSelf(head?.agent)) this.#campaign ??= this.#startCampaign();
    else this.#campaign?.end('resigned');
    return undefined;
  }

  /** The default delay exceeds the challenger's TTL, so a challenger that has died leaves the queue before it ends. */
  #considerResigning(next: Contender | undefined): number | undefined {
    if (next?.agent === undefined || compareCandidates(next.agent, this.#register.self, this.method) >= 0)
      return undefined;
    const { agent, fencingToken } = next;
    if (this.#challenger?.fencingToken !== fencingToken) this.#challenger = { fencingToken, since: performance.now() };
    const ttlMs = agent.ttlSeconds * 1000;
    const waitMs = this.#challenger.since + (this.#takeoverDelayMs ?? 2 * ttlMs) - performance.now();
    if (waitMs > 0) return waitMs;
    this.#settings.log('info', 'Resigning in favor of a better candidate.', { candidate: agent.nodeId });
    this.#campaign?.end('resigned');
    return undefined;
  }

  #startCampaign(): Campaign {
    const campaign = new Campaign(this.#register, this.#settings, () => {
      this.#wake.abort();
      this.#session?.announceRole();
    });
    void campaign.done.then(() => {
      this.#campaign = undefined;
      this.#wake.abort();
    });
    return campaign;
  }
}

/** Whether an error is expected while the cluster cannot be reached or has no quorum. */
function isOutage(error: HyperSyncError): boolean {
  return error.code === codes.leaseNotFound || isTransient(error);
}
