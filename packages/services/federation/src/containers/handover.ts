import { codes, errorFrom, HyperSyncError, LIMITS } from '@hypersync/base';
import type { Log } from '../protocol/log.ts';
import type { Seals } from '../protocol/seal.ts';
import type { DeploymentStore, Workload } from '../protocol/workload.ts';
import type { Role } from '../role/role.ts';
import type { DeployBounds } from './bounds.ts';
import { parseDeployRequest, type DeployRequest } from './deploy-request.ts';
import { deploy, type DeployResult, type DeploySettings } from './deploy.ts';
import { drainContainer } from './drain.ts';
import type { EngineAddress } from './engine-address.ts';
import { Engine } from './engine.ts';
import { checkFence } from './fence.ts';
import { KeyedQueue } from './keyed-queue.ts';
import { containerName, finalNameOf, type Owner } from './labels.ts';
import type { Leadership } from './leadership.ts';
import { namesToRecover, ownContainers, recover } from './recover.ts';

export interface HandoverOptions {
  readonly environment: string;
  readonly nodeId: string;
  readonly role: Role;
  readonly log: Log;
  /** Null turns handover off. */
  readonly engine: EngineAddress | null;
  /** Whether a demoted leader leaves its containers running or stops them. @default 'release' */
  readonly onDemotion?: 'release' | 'drain' | undefined;
  /** How long containers keep running after a demotion before a drain stops them, in ms. @default 10000 */
  readonly drainMs?: number | undefined;
  /** The whole seconds between a container's stop signal and SIGKILL. @default 10 */
  readonly stopSeconds?: number | undefined;
  /** The network of a container whose deploy request names none. By default the engine chooses. */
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
  /** Encrypts and authenticates the records in `deployments`. */
  readonly seals?: Seals | undefined;
}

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
  deploy(request: DeployRequest): Promise<DeployResult>;
  /** Refuses new deploys, and completes or rolls back those in progress. Call it before the election stops. */
  finishDeploys(): Promise<void>;
  /** Stops watching the engine. Call it after the election has stopped, because it waits for a pending drain. */
  close(): Promise<void>;
}

/** Starts container handover. If the engine is unreachable, handover is off until the engine answers. */
export async function openHandover(options: HandoverOptions): Promise<Handover> {
  const handover = new EngineHandover(options);
  await handover.start();
  return handover;
}

/** The latest leadership of this agent that has recorded its token on the engine. */
interface Claim {
  readonly owner: Owner;
  /** When the containers are due to be drained, on the monotonic clock. It is set once the leadership has ended. */
  drainAt?: number;
}

class EngineHandover implements Handover {
  readonly #options: HandoverOptions;
  readonly #settings: DeploySettings;
  /** Orders the deploys, recoveries and drains of each container name. */
  readonly #queue = new KeyedQueue();
  readonly #closing = new AbortController();
  #offReason: string | null = 'Container handover is turned off in the configuration.';
  #claim: Claim | null = null;
  /** The role's signal for the leadership whose adoption is complete. */
  #adopted: AbortSignal | null = null;
  #containers: readonly string[] = [];
  #pendingDeploys = 0;
  /** The latest failure to adopt or drain. A retry that fails in the same way is not logged again. */
  #lastFailure: string | null = null;
  #wakeUp = Promise.withResolvers<void>();
  #watching = Promise.resolve();

  constructor(options: HandoverOptions) {
    const { stopSeconds = 10, startupMs = 1000, network } = options;
    this.#options = options;
    this.#settings = { stopSeconds, startupMs, network };
  }

  async start(): Promise<void> {
    const { engine: address, log } = this.#options;
    if (address === null) return log('info', 'Container handover is off.', { reason: this.#offReason });
    // `#connect` logs its failure, and `#watch` tries again.
    await this.#connect(address).catch(() => {});
    this.#watching = this.#watch(address);
  }

  status(): HandoverStatus {
    const containers = this.#adopted === this.#options.role.signal ? this.#containers : [];
    return { enabled: this.#offReason === null, reason: this.#offReason, containers };
  }

  async deploy(body: DeployRequest): Promise<DeployResult> {
    const { environment, role, engine: address, log } = this.#options;
    const request = parseDeployRequest(body);
    const leading = role.signal;
    leading.throwIfAborted();
    this.#closing.signal.throwIfAborted();
    if (address === null) throw new HyperSyncError(codes.handoverOff, this.#offReason!);
    if (this.#pendingDeploys >= LIMITS.deploysPending)
      throw new HyperSyncError(codes.rateLimited, `${LIMITS.deploysPending} deploys are already pending.`);
    const container = containerName(environment, request.name);
    const fields = { container, image: request.image.text };
    this.#pendingDeploys++;
    try {
      const result = await this.#queue.run(container, async () =>
        deploy(await this.#claimEngine(await this.#connect(address), leading), request, this.#settings),
      );
      this.#containers = [...new Set([...this.#containers, container])].sort();
      log('info', 'Deployed a container.', { ...fields, fencingToken: result.fencingToken });
      return result;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      log('warn', 'A deploy failed.', { ...fields, code, error: message });
      // The deploy may be half done, and adoption recovers from that.
      if (code === codes.engineUnreachable || code === codes.engineRequestFailed) this.#adopted = null;
      throw thrown;
    } finally {
      this.#pendingDeploys--;
    }
  }

  workload(): Workload {
    const state = this.#offReason === null ? 'available' : 'unavailable';
    return { engine: this.#options.engine === null ? 'off' : state, containers: [], deploys: [] };
  }

  finishDeploys(): Promise<void> {
    return this.#queue.settled();
  }

  async close(): Promise<void> {
    this.#closing.abort(new HyperSyncError(codes.handoverOff, 'The agent is shutting down.'));
    this.#wakeUp.resolve();
    await this.#watching;
    await this.#queue.settled();
  }

  /** Reconciles after every change of role and at each check, until it is closed and no drain is waiting. */
  async #watch(address: EngineAddress): Promise<void> {
    const { role, checkMs = 5000 } = this.#options;
    // The hooks do not wait for the engine, so that a slow engine or a drain never delays the next leader.
    const wake = (): void => this.#wakeUp.resolve();
    const removeHooks = [role.onPromote(wake), role.onDemote(wake)];
    for (let isLast = false; !isLast;) {
      this.#wakeUp = Promise.withResolvers();
      const wasClosing = this.#closing.signal.aborted;
      const drainInMs = await this.#reconcile(address);
      isLast = wasClosing && drainInMs === null;
      const timer = setTimeout(wake, isLast ? 0 : Math.min(checkMs, drainInMs ?? checkMs));
      await this.#wakeUp.promise;
      clearTimeout(timer);
    }
    for (const remove of removeHooks) remove();
  }

  /** Adopts, releases or drains as the role requires. Returns the time until a drain is due, if one is waiting. */
  async #reconcile(address: EngineAddress): Promise<number | null> {
    const { role, log } = this.#options;
    const leading = role.signal;
    const drainInMs = leading.aborted ? this.#giveUp() : null;
    const isDraining = drainInMs !== null && drainInMs <= 0;
    if (this.#closing.signal.aborted && !isDraining) return drainInMs;
    try {
      const engine = await this.#connect(address);
      if (isDraining) await this.#drain(engine, this.#claim!);
      else if (!leading.aborted) await this.#own(engine, leading);
      this.#lastFailure = null;
    } catch (thrown) {
      const { code, message } = errorFrom(thrown);
      const isExpected = this.#offReason !== null || code === codes.notFederationLeader || code === codes.handoverOff;
      if (!isExpected && message !== this.#lastFailure)
        log('error', 'Container handover failed, and will be retried.', { code, error: message });
      this.#lastFailure = message;
    }
    return isDraining ? null : drainInMs;
  }

  /** Negotiates the API version anew, because the engine may have been replaced, and updates the status. */
  async #connect(address: EngineAddress): Promise<Engine> {
    const { log, timeoutMs = 30_000 } = this.#options;
    try {
      const engine = await Engine.connect(address, timeoutMs);
      if (this.#offReason !== null)
        log('info', 'Container handover is on.', { engine: address.url, apiVersion: engine.apiVersion });
      this.#offReason = null;
      return engine;
    } catch (thrown) {
      const { message: reason } = errorFrom(thrown);
      if (reason !== this.#offReason) log('warn', 'Container handover is off.', { reason });
      this.#offReason = reason;
      this.#adopted = null;
      throw thrown;
    }
  }

  /** Records the token of the leadership that `leading` belongs to, and returns the means to act under it. */
  async #claimEngine(engine: Engine, leading: AbortSignal): Promise<Leadership> {
    const { environment, nodeId, role, log } = this.#options;
    const signal = AbortSignal.any([leading, this.#closing.signal]);
    const confirm = (): void => {
      // This call checks the lease's deadline. The signal tells this leadership from a later one of the same agent.
      role.assertLeader();
      signal.throwIfAborted();
    };
    const owner = { environment, nodeId, token: role.fencingToken()! };
    confirm();
    const prepare = (): Promise<void> => checkFence(engine.guardedBy({ confirm }), owner);
    await prepare();
    confirm();
    this.#claim = { owner };
    return { owner, engine: engine.guardedBy({ prepare, confirm }), signal, log };
  }

  /** Adopts the environment's containers unless that is done, and refreshes the list of them. */
  async #own(engine: Engine, leading: AbortSignal): Promise<void> {
    const leadership = await this.#claimEngine(engine, leading).catch((thrown: unknown) => {
      this.#adopted = null;
      throw thrown;
    });
    const isNew = this.#adopted !== leading;
    if (isNew)
      await this.#forEach(
        [...(await namesToRecover(leadership))].map((name) => [name, () => recover(leadership, name)]),
      );
    this.#containers = [...new Set((await ownContainers(leadership)).map(finalNameOf))].sort();
    if (!isNew) return;
    this.#adopted = leading;
    const fields = { containers: this.#containers.length, fencingToken: leadership.owner.token };
    leadership.log('info', 'Adopted the containers.', fields);
  }

  /** Ends the claim of a demoted leader. If it is to drain instead, returns the time until that is due. */
  #giveUp(): number | null {
    const { onDemotion = 'release', drainMs = 10_000, log } = this.#options;
    const claim = this.#claim;
    if (claim === null) return null;
    if (onDemotion === 'release') {
      this.#claim = null;
      log('info', 'Released the containers, which keep running.', { fencingToken: claim.owner.token });
      return null;
    }
    if (claim.drainAt === undefined) log('info', 'Draining the containers.', { drainMs });
    claim.drainAt ??= performance.now() + drainMs;
    return claim.drainAt - performance.now();
  }

  async #drain(engine: Engine, claim: Claim): Promise<void> {
    const { role, log } = this.#options;
    const { owner } = claim;
    const confirm = (): void => {
      if (role.amLeader()) throw new HyperSyncError(codes.staleFencingToken, `Agent "${owner.nodeId}" leads again.`);
    };
    const stop = async (id: string, container: string): Promise<void> => {
      if (await drainContainer(engine, owner, id, { stopSeconds: this.#settings.stopSeconds, confirm }))
        log('info', 'Stopped a drained container.', { container });
    };
    try {
      const containers = await ownContainers({ engine, owner });
      await this.#forEach(containers.map((one) => [finalNameOf(one), () => stop(one.id, one.name)]));
    } catch (thrown) {
      const { code, message: reason } = errorFrom(thrown);
      if (code !== codes.staleFencingToken) throw thrown;
      log('info', 'Left the containers to a newer leader.', { reason });
    }
    if (this.#claim === claim) this.#claim = null;
  }

  /** Queues each task under its container's name, waits for all of them, and throws the first failure. */
  async #forEach(tasks: readonly (readonly [name: string, task: () => Promise<void>])[]): Promise<void> {
    const outcomes = await Promise.allSettled(tasks.map(([name, task]) => this.#queue.run(name, task)));
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
  }
}
