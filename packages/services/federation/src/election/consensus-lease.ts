import { codes, errorFrom, type HyperSyncError } from '@hypersync/base';
import { bestEffortErrorHandler } from '@hypersync/base/background-errors';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import type { Client, Lease } from '@hypersync/client';
import { abortable } from '@hypersync/client/abort';
import { isTransient } from '@hypersync/client/retry';
import { refuseEmptyNames } from '../protocol/empty-names.ts';
import { Campaign, RELEASE_TIMEOUT_MS } from './campaign.ts';
import { CandidateRegister } from './candidate-register.ts';
import { leaderIn, type CandidateState, type ElectionView, type Registration } from './cluster/election-view.ts';
import { LeaderHistory } from './cluster/leader-history.ts';
import { causeToResign, rankCandidates, type ResignationCause } from './cluster/succession.ts';
import { peerOf, type ConsensusLeaseOptions, type Election, type Peer } from './election.ts';
import { ForgeSession } from './forge-session.ts';
import { settingsOf, type Settings } from './settings.ts';
import { pause, waitAtMost } from '../protocol/waiting.ts';
import { WorkloadReporter } from './workload-reporter.ts';

const onRevokeFailed = bestEffortErrorHandler('Revoking the lease of a candidate');

const DEFAULT_TTL_SECONDS = 10;
/** The pause before joining again after an outage. After a refusal, the agent waits for one TTL. */
const REJOIN_MS = 250;
/** How often the state of the engine is compared with the registration. */
const ENGINE_POLL_MS = 250;
/** How long a leader without an engine waits, so that an agent with the same engine notices the failure too. */
const ENGINE_DELAY_MS = 5000;
/** How long an agent whose application has resigned ranks below the others, and unseats no leader. */
const RESIGNED_MS = 300_000;

export const CONSENSUS_LEASE_OPTIONS: OptionRules<ConsensusLeaseOptions> = {
  client: 'object',
  leaseTtlSeconds: 'nonnegative?',
  takeoverDelayMs: 'nonnegative?',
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
 * Elects the holder of a lock in the cluster. Only the best-ranked witness queues for the lock, so it takes over as
 * soon as the leader's lease ends. The leader resigns for it if `causeToResign` finds a cause that lasts.
 */
export class ConsensusLeaseElection implements Election {
  readonly method = 'consensus-lease';
  readonly #settings: Settings;
  readonly #client: Client;
  readonly #register: CandidateRegister;
  readonly #history: LeaderHistory;
  readonly #reporter: WorkloadReporter;
  readonly #session: ForgeSession | undefined;
  readonly #takeoverDelayMs: number | undefined;
  readonly #stopping = new AbortController();
  #running: Promise<unknown> = Promise.resolve();
  #stopped: Promise<void> | undefined;
  #candidates: readonly Registration[] = [];
  #campaign: Campaign | undefined;
  /** Aborts to make the agent read the keys again although none has changed. */
  #wake = new AbortController();
  /**
   * The next agent in the queue, while there is a cause to resign for it, and the time since which the cause has held.
   */
  #challenger: { readonly fencingToken: number; readonly cause: ResignationCause; readonly since: number } | undefined;
  /** The leadership that the application last gave up. */
  #resigned: { readonly term: number; readonly until: number } | undefined;

  constructor(options: ConsensusLeaseOptions) {
    checkOptions('ConsensusLeaseElection', options, CONSENSUS_LEASE_OPTIONS);
    refuseEmptyNames('ConsensusLeaseElection', options);
    const settings = settingsOf(options);
    this.#settings = settings;
    this.#client = options.client;
    this.#register = new CandidateRegister(options.client, settings, options.leaseTtlSeconds ?? DEFAULT_TTL_SECONDS);
    this.#history = new LeaderHistory(options.client, settings.environment);
    this.#reporter = new WorkloadReporter(options.client, settings);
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
    const peers = this.#candidates.map(peerOf);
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

  /** Takes part as a candidate under one lease, and throws the reason why the candidacy ended. */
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
    const leaving = new AbortController();
    const ended = AbortSignal.any([lease.signal, this.#stopping.signal, leaving.signal]);
    let reported = Promise.resolve();
    try {
      await this.#register.join(this.#state(), lease, ended);
      this.#settings.log('info', 'Registered as a candidate in the cluster.', { ttlSeconds });
      reported = this.#reporter.run(lease, ended);
      for (;;) await this.#step(lease, ended, onJoined);
    } finally {
      leaving.abort();
      this.#campaign?.end('expired');
      this.#settings.role.setLeader(null);
      this.#candidates = [];
      await Promise.all([this.#campaign?.done, waitAtMost(RELEASE_TIMEOUT_MS, reported).then(revoke)]);
    }
  }

  /** Reads the election, acts on it, and waits until something may have changed. */
  async #step(lease: Lease, ended: AbortSignal, onDecided: () => void): Promise<void> {
    const register = this.#register;
    this.#wake = new AbortController();
    const view = await register.read(ended);
    ended.throwIfAborted();
    const published = register.registrationIn(view);
    const state = this.#state(view);
    if (view.switchover !== undefined && state.acceptedSwitchover !== undefined && this.#campaign?.isLeading === true) {
      this.#campaign.isChosen = true;
      // The switchover is reported as complete only once the registration no longer says that this agent is waiting.
      if (published.isWaiting !== true) await register.completeSwitchover(view.switchover, ended);
    }
    const waitMs = this.#decide(view);
    onDecided();
    await register.refuseClaims(view, ended);
    if (!isSameState(state, published)) await this.#publish(state, lease, ended);
    const poll = setInterval(() => {
      if (this.#settings.workload().engine !== state.engine) this.#wake.abort();
    }, ENGINE_POLL_MS);
    await register
      .changed(view.revision, AbortSignal.any([ended, this.#wake.signal]), waitMs)
      .finally(() => clearInterval(poll));
  }

  /**
   * Updates the registration. A cluster that refuses writes, as when it is full, still renews leases, so a refusal does
   * not end the leadership.
   */
  async #publish(state: CandidateState, lease: Lease, ended: AbortSignal): Promise<void> {
    try {
      await this.#register.publish(state, lease, ended);
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      if (ended.aborted || code === codes.leaseNotFound) throw thrown;
      this.#settings.log('warn', 'Could not update the registration.', { code, error: message });
    }
  }

  #state(view?: ElectionView): CandidateState {
    const { workload, instanceId } = this.#settings;
    const resigned = this.#resigned;
    return {
      engine: workload().engine,
      isWaiting: this.#campaign?.isWaiting ?? false,
      resignedTerm: resigned !== undefined && performance.now() < resigned.until ? resigned.term : undefined,
      acceptedSwitchover: view?.switchover?.instanceId === instanceId ? view.switchover.id : undefined,
    };
  }

  /** Acts on the state of the election. Returns the time until it must be looked at again, if there is one. */
  #decide(view: ElectionView): number | undefined {
    const { self } = this.#register;
    const isSelf = (agent: Registration | undefined): boolean => agent?.instanceId === self.instanceId;
    this.#candidates = rankCandidates(view);
    const holder = view.queue[0]?.agent;
    if (this.#campaign?.isLeading === true)
      return isSelf(holder) ? this.#considerResigning(this.#campaign, view) : undefined;

    // Only a campaign promotes this agent. A key with its node ID may be left from an earlier lease or process.
    const leader = holder?.nodeId === self.nodeId ? undefined : leaderIn(view);
    this.#settings.role.setLeader(leader?.agent?.nodeId ?? null, {
      address: leader?.agent?.address,
      fencingToken: leader?.fencingToken,
    });
    const standby = this.#candidates.find(({ instanceId }) => instanceId !== holder?.instanceId);
    if (isSelf(standby) || isSelf(holder)) this.#campaign ??= this.#startCampaign();
    else this.#campaign?.end('resigned');
    return undefined;
  }

  #considerResigning(campaign: Campaign, view: ElectionView): number | undefined {
    const { log } = this.#settings;
    const cause = causeToResign(view, campaign.isChosen);
    const next = view.queue[1];
    if (this.#challenger?.fencingToken !== next?.fencingToken || this.#challenger?.cause !== cause)
      this.#challenger = undefined;
    if (cause === undefined || next?.agent === undefined) return undefined;
    this.#challenger ??= { fencingToken: next.fencingToken, cause, since: performance.now() };
    const waitMs = this.#challenger.since + this.#delayMs(cause, next.agent) - performance.now();
    if (waitMs > 0) return waitMs;
    const fields = { candidate: next.agent.nodeId };
    if (cause === 'switchover') log('info', 'Resigning for a switchover.', fields);
    else if (cause === 'engine-unavailable') log('warn', 'Resigning because the engine is unavailable.', fields);
    else log('info', 'Resigning in favor of a better candidate.', fields);
    campaign.end('resigned', cause);
    return undefined;
  }

  /**
   * Returns how long a cause must last before the leader resigns. The default exceeds the challenger's TTL, so that a
   * challenger that has died leaves the queue first.
   */
  #delayMs(cause: ResignationCause, challenger: Registration): number {
    if (cause === 'switchover') return 0;
    const ttlMs = challenger.ttlSeconds * 1000;
    const takeoverMs = this.#takeoverDelayMs ?? 2 * ttlMs;
    return cause === 'engine-unavailable' ? Math.min(takeoverMs, ENGINE_DELAY_MS) : takeoverMs;
  }

  #startCampaign(): Campaign {
    const campaign = new Campaign({
      register: this.#register,
      history: this.#history,
      settings: this.#settings,
      onChange: () => {
        this.#wake.abort();
        this.#session?.announceRole();
      },
      onResigned: (term) => {
        this.#resigned = { term, until: performance.now() + RESIGNED_MS };
        this.#wake.abort();
      },
    });
    void campaign.done.then(() => {
      this.#campaign = undefined;
      this.#wake.abort();
    });
    return campaign;
  }
}

function isSameState(a: CandidateState, b: CandidateState): boolean {
  const fields = ['engine', 'isWaiting', 'resignedTerm', 'acceptedSwitchover'] as const;
  return fields.every((field) => a[field] === b[field]);
}

/** Whether an error is expected while the cluster cannot be reached or has no quorum. */
function isOutage(error: HyperSyncError): boolean {
  return error.code === codes.leaseNotFound || isTransient(error);
}
