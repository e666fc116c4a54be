import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import { checkOptions, type OptionRules } from '@hypersync/base/options';
import { refuseEmptyNames } from '../protocol/empty-names.ts';
import type { Log } from '../protocol/log.ts';
import type { Seals } from '../protocol/signing.ts';
import type { DeploymentStore, Workload } from '../protocol/workload.ts';
import type { Demotion, Role } from '../role/role.ts';
import { DeployHistory } from './deploy-history.ts';
import { parseDeployRequest, type DeployPatch } from './deploy-request.ts';
import type { EngineAddress } from './engine/address.ts';
import { isEngineFailure } from './engine/engine.ts';
import { claimFence, latestOwner } from './engine/fence.ts';
import { containerName, finalNameOf, type Owner } from './engine/labels.ts';
import { EngineMonitor } from './engine/monitor.ts';
import { UsedNonces, type Nonce } from './engine/used-nonces.ts';
import { FailureLog } from './failure-log.ts';
import { FormerLeader, type FormerLeaderContext } from './former-leader.ts';
import { KeyedQueue } from './keyed-queue.ts';
import type { Leadership } from './lifecycle/leadership.ts';
import { Rescuer } from './lifecycle/rescuer.ts';
import { Reconciler, type ReconcilerContext } from './reconciler.ts';
import { checkEncrypted, RecordCache } from './records/record-cache.ts';
import {
  deployRequested,
  removeRequested,
  type DeployResult,
  type RemovalResult,
  type RequestContext,
} from './requests.ts';
import { Admission } from './spec/admission.ts';
import type { DeployBounds } from './spec/bounds.ts';
import { checkName } from './spec/checks.ts';

/** The options of container handover, by which an environment's containers follow its leader from agent to agent. */
export interface HandoverOptions {
  readonly environment: string;
  readonly nodeId: string;
  readonly role: Role;
  readonly log: Log;
  /** Null turns handover off. */
  readonly engine: EngineAddress | null;
  /** Whether a demoted leader leaves its containers running or stops them. @default 'drain' */
  readonly onDemotion?: 'release' | 'drain' | undefined;
  /** How long containers keep running after a demotion before a drain stops them, in ms. @default 0 */
  readonly drainMs?: number | undefined;
  /** The whole seconds between the stop signal and SIGKILL, unless the container has its own timeout. @default 10 */
  readonly stopSeconds?: number | undefined;
  /** The network of a new container whose deploy request names none. By default the engine chooses. */
  readonly network?: string | undefined;
  /** How long a new container must stay up for its deploy to succeed, in ms. @default 1000 */
  readonly startupMs?: number | undefined;
  /** The time between two checks of the engine, in ms. @default 5000 */
  readonly checkMs?: number | undefined;
  /** The timeout of an engine call other than a pull, in ms. @default 30000 */
  readonly timeoutMs?: number | undefined;
  readonly bounds?: DeployBounds | undefined;
  /** Holds what the environment should run. Without it, a leader runs only what its own engine has. */
  readonly deployments?: DeploymentStore | undefined;
  /** The federation secrets, which encrypt and authenticate the records in `deployments`. Writing one needs them. */
  readonly seals?: Seals | undefined;
}

/** Whether handover works on this agent, and which containers the agent owns. */
export interface HandoverStatus {
  /** Whether an engine is configured and answered the latest check. */
  readonly enabled: boolean;
  /** Why handover is off, or null. */
  readonly reason: string | null;
  /** The names of the containers that this agent owns. A witness owns none. */
  readonly containers: readonly string[];
}

/** Keeps the containers of one environment on one engine in step with the agent's role. */
export interface Handover {
  status(): HandoverStatus;
  /** Returns what the latest check of the engine found, and the recent deploys. */
  workload(): Workload;
  /**
   * Validates the request, and creates or replaces its container.
   * @throws NotLeaderError if the agent does not lead, or its leadership ends during the deploy.
   */
  deploy(request: DeployPatch): Promise<DeployResult>;
  /**
   * Removes a container from the environment, and keeps its volumes.
   * @throws NotLeaderError if the agent does not lead, or HS-2554 if the environment has no such container.
   */
  remove(name: string): Promise<RemovalResult>;
  /** Refuses new deploys, and completes or rolls back those in progress. Call it before the election stops. */
  finishDeploys(): Promise<void>;
  /** Stops watching the engine. Call it after the election has stopped, because it waits for a pending drain. */
  close(): Promise<void>;
}

/** The handover as a federation agent's deploy route uses it. */
export interface AgentHandover extends Handover {
  /** Records the nonce of a signed request on the engine. Returns false if the agent used it before a restart. */
  recordNonce(nonce: Nonce): Promise<boolean>;
}

const HANDOVER_OPTIONS: OptionRules<HandoverOptions> = {
  environment: 'string',
  nodeId: 'string',
  role: 'object',
  log: 'function',
  engine: 'any',
  onDemotion: ['drain', 'release', undefined],
  drainMs: 'nonnegative?',
  stopSeconds: 'nonnegative?',
  network: 'string?',
  startupMs: 'nonnegative?',
  checkMs: 'nonnegative?',
  timeoutMs: 'positive?',
  bounds: {
    hostPaths: 'array?',
    volumes: 'array?',
    labels: 'array?',
    maxMemoryBytes: 'number?',
    maxCpus: 'number?',
    maxPids: 'number?',
  },
  deployments: 'object?',
  seals: 'object?',
};

/**
 * Starts container handover. If the engine is unreachable, handover is off until the engine answers.
 * @throws HS-1007 if the bounds are invalid.
 */
export async function openHandover(options: HandoverOptions): Promise<Handover> {
  checkOptions('openHandover', options, HANDOVER_OPTIONS);
  refuseEmptyNames('openHandover', options);
  return openAgentHandover(options);
}

/** Does what {@link openHandover} does, and returns the wider interface. */
export async function openAgentHandover(options: HandoverOptions): Promise<AgentHandover> {
  if (options.engine === null) return turnedOff(options);
  const handover = new EngineHandover(options, options.engine);
  await handover.start();
  return handover;
}

function turnedOff({ role, log }: HandoverOptions): AgentHandover {
  const reason = 'Container handover is turned off in the configuration.';
  const refuse = async (): Promise<never> => {
    role.assertLeader();
    throw new HyperSyncError(codes.handoverOff, reason);
  };
  log('info', 'Container handover is off.', { reason });
  return {
    status: () => ({ enabled: false, reason, containers: [] }),
    workload: () => ({ engine: 'off', containers: [], deploys: [] }),
    deploy: async (request) => {
      parseDeployRequest(request);
      return refuse();
    },
    remove: refuse,
    // Without an engine, no request has an effect that a replay could repeat.
    recordNonce: () => Promise.resolve(true),
    finishDeploys: () => Promise.resolve(),
    close: () => Promise.resolve(),
  };
}

/** How long an orderly stop lets the deploys in progress continue before it rolls them back. */
const FINISH_TIMEOUT_MS = 30_000;
/** How long a successor is held up while containers stop, in addition to the drain delay. */
const DRAIN_TIMEOUT_MS = 240_000;

/** A leadership of this agent that has recorded its token on the engine. */
interface Term {
  readonly owner: Owner;
  /** The role's signal for this leadership. */
  readonly leading: AbortSignal;
}

/**
 * The agent's state on its engine. The state follows the role, but lags behind while calls to the engine are pending.
 * - `reading-fence`: the agent does not know who led last on the engine.
 * - `witness`: the agent has no claim. If it was the last leader on the engine, `cleanup` finishes its work.
 * - `claimed`: the fence has the agent's token, and the agent has yet to adopt the containers.
 * - `leading`: the adoption has begun. If the engine fails or the fence refuses the token, the state is `claimed`
 *   again.
 */
type Phase =
  | { readonly kind: 'reading-fence' }
  | { readonly kind: 'witness'; readonly cleanup: FormerLeader | null }
  | { readonly kind: 'claimed'; readonly term: Term }
  | { readonly kind: 'leading'; readonly term: Term; readonly reconciler: Reconciler };

class EngineHandover implements AgentHandover {
  readonly #options: HandoverOptions;
  readonly #context: RequestContext & ReconcilerContext & FormerLeaderContext;
  /** Aborts when no further deploy may begin. */
  readonly #finishing = new AbortController();
  /** Aborts when the deploys in progress have to be rolled back. */
  readonly #closing = new AbortController();
  readonly #passes = new Set<Promise<unknown>>();
  readonly #nonces: UsedNonces;
  readonly #history: DeployHistory;
  readonly #recordFailures: FailureLog;
  #removeHooks: readonly (() => void)[] = [];
  #phase: Phase = { kind: 'reading-fence' };
  #pendingRequests = 0;

  constructor(options: HandoverOptions, address: EngineAddress) {
    const { environment, role, log, network, bounds = {}, onDemotion = 'drain' } = options;
    const { stopSeconds = 10, startupMs = 1000, drainMs = 0, checkMs = 5000, timeoutMs = 30_000 } = options;
    const settings = { role, log, network, onDemotion, stopSeconds, startupMs, drainMs, checkMs };
    this.#options = options;
    this.#nonces = new UsedNonces(environment, options.nodeId);
    this.#history = new DeployHistory(environment, options.nodeId);
    this.#recordFailures = new FailureLog(log);
    this.#context = {
      ...settings,
      admission: new Admission(environment, bounds, 'socketPath' in address),
      monitor: new EngineMonitor({ address, environment, checkMs, timeoutMs, log }),
      rescuer: new Rescuer(address, log),
      records: new RecordCache(options),
      failures: new FailureLog(log),
      queue: new KeyedQueue(),
    };
  }

  async start(): Promise<void> {
    const { role, monitor, drainMs } = this.#context;
    await monitor.watch(() => this.#startPass());
    this.#removeHooks = [
      role.onPromote(() => this.#startPass()),
      role.onDemote((demotion) => this.#onDemote(demotion), { timeoutMs: drainMs + DRAIN_TIMEOUT_MS }),
    ];
  }

  status(): HandoverStatus {
    const { role, monitor } = this.#context;
    const enabled = monitor.failure === null;
    const isOwner = enabled && this.#phase.kind === 'leading' && this.#phase.term.leading === role.signal;
    const containers = isOwner ? [...new Set(monitor.containers.map(finalNameOf))].sort() : [];
    return { enabled, reason: monitor.failure, containers };
  }

  workload(): Workload {
    const { monitor } = this.#context;
    if (!monitor.isAvailable) return { engine: 'unavailable', containers: [], deploys: this.#history.deploys };
    const phase = this.#phase;
    const missing = phase.kind === 'leading' && !phase.term.leading.aborted ? phase.reconciler.missing() : [];
    const containers = [...monitor.containers, ...missing]
      .map(({ name, image, state }) => ({ name, image, state }))
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .slice(0, LIMITS.federationContainers);
    return { engine: 'available', containers, deploys: this.#history.deploys };
  }

  async deploy(body: DeployPatch): Promise<DeployResult> {
    const { environment, log } = this.#options;
    const request = parseDeployRequest(body);
    const fencingToken = this.#admitRequest();
    const attempt = DeployHistory.attempt(request.name, request.image.text, fencingToken);
    const fields = { container: containerName(environment, request.name), image: request.image.text };
    try {
      const result = await this.#runRequest(request.name, async (leadership) => {
        await this.#history.announce(leadership.engine, attempt);
        return deployRequested(leadership, attempt.id, request, this.#context);
      });
      if (this.#phase.kind === 'leading') this.#phase.reconciler.noteDeploy(result.container);
      log('info', 'Deployed a container.', { ...fields, fencingToken });
      this.#history.add(attempt, { outcome: 'deployed', code: null });
      return result;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      log('warn', 'A deploy failed.', { ...fields, code, error: message });
      this.#history.add(attempt, { outcome: 'failed', code });
      throw thrown;
    }
  }

  async remove(name: string): Promise<RemovalResult> {
    checkName(name, 'name');
    const fencingToken = this.#admitRequest();
    const result = await this.#runRequest(name, (leadership) => removeRequested(leadership, name, this.#context));
    this.#options.log('info', 'Removed a container.', {
      container: result.container,
      volumes: result.volumes.join(', '),
    });
    this.#history.add(DeployHistory.attempt(name, result.image, fencingToken), { outcome: 'removed', code: null });
    return result;
  }

  async recordNonce(nonce: Nonce): Promise<boolean> {
    const { role, monitor } = this.#context;
    try {
      return await this.#nonces.record(nonce, () => monitor.connect());
    } catch (thrown) {
      // A witness must refer the caller to the leader even while the witness's own engine is down.
      if (isEngineFailure(thrown)) role.assertLeader();
      throw thrown;
    }
  }

  async finishDeploys(): Promise<void> {
    this.#finishing.abort(shuttingDown());
    const timer = setTimeout(() => this.#closing.abort(shuttingDown()), FINISH_TIMEOUT_MS);
    await this.#context.queue.settled();
    clearTimeout(timer);
  }

  async close(): Promise<void> {
    const { monitor, queue, rescuer } = this.#context;
    this.#finishing.abort(shuttingDown());
    this.#closing.abort(shuttingDown());
    for (const remove of this.#removeHooks) remove();
    this.#startPass();
    await Promise.all([...this.#passes, queue.settled()]);
    if (this.#phase.kind === 'witness') await this.#phase.cleanup?.finish();
    monitor.close();
    rescuer.close();
  }

  /** Returns the fencing token for a new request, or throws if the agent does not lead, is stopping or is too busy. */
  #admitRequest(): number {
    const { role } = this.#options;
    const token = role.fencingToken();
    if (token === null) throw role.signal.reason;
    this.#finishing.signal.throwIfAborted();
    checkEncrypted(this.#options);
    if (this.#pendingRequests >= LIMITS.deploysPending)
      throw new HyperSyncError(codes.rateLimited, `${LIMITS.deploysPending} deploys are already pending.`);
    return token;
  }

  /** Runs a request after the earlier work on the same container, provided that the same leadership still holds. */
  async #runRequest<Result>(name: string, request: (leadership: Leadership) => Promise<Result>): Promise<Result> {
    const { role, queue, monitor } = this.#context;
    const leading = role.signal;
    this.#pendingRequests++;
    try {
      return await queue.run(containerName(this.#options.environment, name), async () => {
        const result = await request(await this.#claimEngine(leading));
        await monitor.check();
        return result;
      });
    } finally {
      this.#pendingRequests--;
    }
  }

  /**
   * Reacts to a demotion. An agent that steps down by choice holds its lease until this hook resolves. The hook waits
   * for rollbacks, and for a drain, so that the successor starts its containers only afterwards.
   */
  async #onDemote({ reason }: Demotion): Promise<void> {
    const rollbacks = this.#context.queue.settled();
    this.#startPass();
    if (reason !== 'resigned' && reason !== 'stopped') return;
    await rollbacks;
    if (this.#context.onDemotion === 'drain' && this.#phase.kind === 'witness') await this.#phase.cleanup?.finish();
  }

  /** Begins what the role requires. It is called after each check of the engine and each change of role. */
  #startPass(): void {
    const { role, failures } = this.#context;
    const leading = role.signal;
    const acting = leading.aborted ? this.#actAsWitness() : failures.attempt(() => this.#actAsLeader(leading));
    const pass = Promise.all([acting, this.#recordFailures.attempt(() => this.#maintainRecords())]);
    this.#passes.add(pass);
    void pass.then(() => this.#passes.delete(pass));
  }

  /** Maintains the volumes that record this agent's nonces and deploys, whatever its role. */
  async #maintainRecords(): Promise<void> {
    const { monitor } = this.#context;
    if (monitor.failure !== null) return;
    const engine = await monitor.connect();
    await this.#nonces.maintain(engine, Date.now());
    await this.#history.settle(engine);
  }

  get #term(): Term | null {
    return 'term' in this.#phase ? this.#phase.term : null;
  }

  /** Changes the phase. Leaving the `witness` phase cancels the cleanup. */
  #enter(next: Phase): void {
    if (this.#phase.kind === 'witness') this.#phase.cleanup?.cancel();
    this.#phase = next;
  }

  async #actAsLeader(leading: AbortSignal): Promise<void> {
    // This leadership may end before it has claimed the engine. The fence then says which claim needs cleaning up.
    if (this.#term?.leading !== leading) this.#enter({ kind: 'reading-fence' });
    if (this.#context.monitor.failure !== null) return this.#forgetAdoption();
    const leadership = await this.#claimEngine(leading).catch((thrown: unknown) => {
      if (!leading.aborted) this.#forgetAdoption();
      throw thrown;
    });
    const term = this.#term;
    if (term?.leading !== leading) return;
    if (this.#phase.kind === 'leading') await this.#phase.reconciler.reconcile(leadership);
    else await this.#adopt(term, leadership);
  }

  async #adopt(term: Term, leadership: Leadership): Promise<void> {
    const { monitor, log } = this.#context;
    const reconciler = new Reconciler(this.#context);
    this.#enter({ kind: 'leading', term, reconciler });
    await reconciler.reconcile(leadership).catch((thrown: unknown) => {
      if (this.#term === term) this.#forgetAdoption();
      throw thrown;
    });
    await monitor.check();
    leadership.accepting.throwIfAborted();
    log('info', 'Adopted the containers.', {
      containers: this.status().containers.length,
      fencingToken: term.owner.token,
    });
  }

  #forgetAdoption(): void {
    if (this.#phase.kind === 'leading') this.#enter({ kind: 'claimed', term: this.#phase.term });
  }

  async #actAsWitness(): Promise<void> {
    const { monitor, failures } = this.#context;
    const term = this.#term;
    if (term !== null)
      this.#enter({ kind: 'witness', cleanup: new FormerLeader(term.owner, 'demotion', this.#context) });
    if (this.#phase.kind === 'reading-fence' && monitor.failure === null)
      await failures.attempt(() => this.#resumeEarlierClaim());
    if (this.#phase.kind === 'witness') await this.#phase.cleanup?.proceed();
  }

  /** Resumes the cleanup after an earlier leadership of this agent, such as that of a process that crashed. */
  async #resumeEarlierClaim(): Promise<void> {
    const { environment, nodeId, role } = this.#options;
    const owner = await latestOwner(await this.#context.monitor.connect(), environment);
    if (this.#phase.kind !== 'reading-fence' || role.amLeader()) return;
    const cleanup = owner?.nodeId === nodeId ? new FormerLeader(owner, 'restart', this.#context) : null;
    this.#enter({ kind: 'witness', cleanup });
  }

  /** Records the fencing token on the engine, and returns a client that works only until `leading` aborts. */
  async #claimEngine(leading: AbortSignal): Promise<Leadership> {
    const { environment, nodeId } = this.#options;
    const { role, monitor, stopSeconds, log } = this.#context;
    const signal = AbortSignal.any([leading, this.#closing.signal]);
    const accepting = AbortSignal.any([signal, this.#finishing.signal]);
    const confirm = (): void => {
      // `assertLeader` checks the lease's deadline. The signal is checked too, because the agent may have lost this
      // leadership and won a later one.
      role.assertLeader();
      signal.throwIfAborted();
    };
    const owner = { environment, nodeId, token: role.fencingToken() ?? 0 };
    accepting.throwIfAborted();
    const engine = await monitor.connect();
    const prepare = (): Promise<void> => claimFence(engine.guardedBy({ confirm }), owner);
    await prepare();
    confirm();
    if (this.#term?.leading !== leading) this.#enter({ kind: 'claimed', term: { owner, leading } });
    return { owner, engine: engine.guardedBy({ prepare, confirm }), stopSeconds, signal, accepting, log };
  }
}

function shuttingDown(): HyperSyncError {
  return new HyperSyncError(codes.handoverOff, 'The agent is shutting down.');
}
