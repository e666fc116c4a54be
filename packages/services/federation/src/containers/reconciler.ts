import { codes, errorFrom, HyperSyncError, type ErrorCode } from '@hypersync/base';
import { backoffDelay } from '@hypersync/base/backoff';
import { MISSING, type ContainerSummary } from '../protocol/workload.ts';
import { isActive, type Container } from './engine/container.ts';
import { finalNameOf } from './engine/labels.ts';
import type { FailureLog } from './failure-log.ts';
import type { KeyedQueue } from './keyed-queue.ts';
import { deploy, type DeployContext } from './lifecycle/deploy.ts';
import { ImageKeeper } from './lifecycle/image-keeper.ts';
import { ownContainer, ownContainers } from './lifecycle/inspect.ts';
import type { Leadership } from './lifecycle/leadership.ts';
import { namesToRecover, recover, recoverForDeploy, startFailure } from './lifecycle/recover.ts';
import { removeContainer } from './lifecycle/stop.ts';
import { planAction, planRepair } from './reconcile-plan.ts';
import { changeFromRecord, describeContainer } from './records/convert.ts';
import type { RecordCache } from './records/record-cache.ts';
import type { DeploymentRecord, RecordedContainer } from './records/record.ts';

/** The parts and settings of the handover that a reconciler uses. */
export interface ReconcilerContext extends DeployContext {
  readonly records: RecordCache;
  readonly queue: KeyedQueue;
  readonly failures: FailureLog;
  readonly checkMs: number;
}

const MAX_RETRY_DELAY_MS = 300_000;

/** The next attempt to deploy a recorded container. */
interface Retry {
  /** The number of earlier retries under the same `maxMs`. */
  readonly number: number;
  /** The longest delay for the kind of failure. */
  readonly maxMs: number;
  readonly dueAt: number;
}

/**
 * Keeps the engine and the deployment records in agreement during one leadership. Where they differ, the newer version
 * wins.
 */
export class Reconciler {
  readonly #context: ReconcilerContext;
  /** The work that is queued or in progress, by container name. */
  readonly #pending = new Map<string, Promise<void>>();
  /**
   * The version of each container that has run here. That version is not started again, because an operator may have
   * stopped it.
   */
  readonly #started = new Map<string, number>();
  readonly #retries = new Map<string, Retry>();
  readonly #images = new ImageKeeper();

  constructor(context: ReconcilerContext) {
    this.#context = context;
  }

  /** Makes one pass. Passes may overlap, so that a slow container does not hold up the retries of another. */
  async reconcile(leadership: Leadership): Promise<void> {
    const { records, queue, failures } = this.#context;
    const hasRecords = (await records.refresh(leadership)) === 'available';
    const containers = await ownContainers(leadership);
    const interrupted = await namesToRecover(leadership, containers);
    const names = new Set([...interrupted, ...(hasRecords ? this.#compareWithRecords(containers) : [])]);
    for (const name of names) {
      if (this.#pending.has(name)) continue;
      const task = async (): Promise<void> => {
        leadership.accepting.throwIfAborted();
        if (hasRecords && records.isRecordable(name)) await this.#reconcileContainer(leadership, name);
        else await recover(leadership, name, 'all');
      };
      const done = queue.run(name, () => failures.attempt(task, name)).finally(() => this.#pending.delete(name));
      this.#pending.set(name, done);
    }
    await Promise.all([...this.#pending.values(), this.#images.update(leadership, containers)]);
  }

  /** Returns the recorded containers that this leader has failed to start. */
  missing(): ContainerSummary[] {
    return [...this.#retries.keys()].flatMap((name) => {
      const record = this.#context.records.get(name);
      if (!record?.isUsable || record.container === null || this.#started.get(name) === record.version) return [];
      return { name, image: record.container.image, state: MISSING };
    });
  }

  /** Notes that a request has started the recorded version of a container. */
  noteDeploy(name: string): void {
    const record = this.#context.records.get(name);
    if (record !== undefined) this.#started.set(name, record.version);
  }

  /** Notes the containers that run as recorded, and returns the names that need a closer look. */
  #compareWithRecords(containers: readonly Container[]): readonly string[] {
    const { records } = this.#context;
    const byName = new Map(containers.map((container) => [container.name, container]));
    const running = containers.filter(isActive).map(finalNameOf);
    const differing = running.filter((name) => records.isRecordable(name) && records.get(name) === undefined);
    for (const name of records.names()) {
      const record = records.get(name);
      const local = byName.get(name);
      if (!record?.isUsable || record.needsRewrite || !matchesRecord(record, local)) differing.push(name);
      else if (local !== undefined) this.#started.set(name, record.version);
    }
    return differing;
  }

  async #reconcileContainer(leadership: Leadership, name: string): Promise<void> {
    const { records } = this.#context;
    const record = records.get(name);
    if (record?.isUsable) await this.#follow(leadership, name, record);
    else await recover(leadership, name, 'all');
    await this.#repairRecord(leadership, name);
  }

  /** Changes the engine as the record requires. */
  async #follow(leadership: Leadership, name: string, record: DeploymentRecord): Promise<void> {
    // A drained container may be outdated, so it is not started before it has been compared with the record.
    await recoverForDeploy(leadership, name);
    const local = await ownContainer(leadership, name);
    const action = planAction(record, local, this.#started.get(name));
    switch (action.kind) {
      case 'leave-stopped':
        return;
      case 'keep':
        return recover(leadership, name, 'all');
      case 'remove':
        await removeContainer(leadership, name);
        if (local !== null) leadership.log('info', 'Removed a container.', { container: name });
        return;
      case 'deploy': {
        const isDeployed = await this.#deployIfDue(leadership, name, record.version, action.recorded);
        // If the recorded version cannot start, running the older, drained version is better than running nothing.
        await recover(leadership, name, 'all');
        if (!isDeployed) return;
        break;
      }
      case 'start':
      case 'adopt':
        await resume(leadership, name, record);
    }
    this.#started.set(name, record.version);
    if (action.recorded.id !== local?.id) warnOfLocalData(leadership, name, action.recorded);
  }

  /**
   * Deploys the recorded version unless a retry is pending, and returns whether it did. Retries back off, because each
   * attempt can interrupt an older container.
   */
  async #deployIfDue(
    leadership: Leadership,
    name: string,
    version: number,
    recorded: RecordedContainer,
  ): Promise<boolean> {
    const retry = this.#retries.get(name);
    if (retry !== undefined && performance.now() < retry.dueAt) return false;
    const fields = { container: name, image: recorded.image };
    try {
      await deploy(leadership, changeFromRecord(leadership, name, version, recorded), this.#context);
      this.#retries.delete(name);
      leadership.log('info', 'Started a container that the environment should run.', fields);
      return true;
    } catch (thrown) {
      leadership.accepting.throwIfAborted();
      const { code, message: error, hint } = errorFrom(thrown);
      const retryInMs = this.#scheduleRetry(name, code);
      leadership.log('error', 'Cannot start a container that the environment should run.', {
        ...fields,
        code,
        error,
        hint,
        retryInMs,
      });
      return false;
    }
  }

  /** Schedules the next deploy after one that failed with `code`, and returns the delay in ms. */
  #scheduleRetry(name: string, code: ErrorCode): number {
    const { checkMs } = this.#context;
    const maxMs = code === codes.containerStartFailed ? MAX_RETRY_DELAY_MS : 4 * checkMs;
    const last = this.#retries.get(name);
    const number = last?.maxMs === maxMs ? last.number + 1 : 0;
    const delayMs = backoffDelay({ firstMs: checkMs, maxMs }, number);
    this.#retries.set(name, { number, maxMs, dueAt: performance.now() + delayMs });
    return delayMs;
  }

  /** Changes the record to describe the container on this engine, unless the record is newer. */
  async #repairRecord(leadership: Leadership, name: string): Promise<void> {
    const { records } = this.#context;
    const repair = planRepair(records.get(name), await ownContainer(leadership, name));
    switch (repair.kind) {
      case 'keep':
        return;
      case 'write':
        await records.put(leadership, name, repair.record);
        return;
      case 'describe':
        await records.put(leadership, name, await describeContainer(leadership, repair.local));
        return;
      case 'unusable':
        throw new HyperSyncError(
          codes.deploymentRecordsUnavailable,
          `The record of ${name} is unusable. ${repair.problem}`,
        );
    }
  }
}

function matchesRecord({ container }: DeploymentRecord, local: Container | undefined): boolean {
  if (container === null) return local === undefined;
  return container.id === local?.id && container.isStopped !== isActive(local);
}

/** Undoes an agent's stop of the container, and then starts it if it still should run and does not. */
async function resume(leadership: Leadership, name: string, record: DeploymentRecord): Promise<void> {
  await recover(leadership, name, 'all');
  const local = await ownContainer(leadership, name);
  if (local === null || planAction(record, local).kind !== 'start') return;
  const refusal = await leadership.engine.start(local.id);
  if (refusal !== null) throw startFailure(name, refusal);
  leadership.log('info', 'Started a container that the environment should run.', {
    container: name,
    image: local.image,
  });
}

function warnOfLocalData({ log }: Leadership, container: string, { spec }: RecordedContainer): void {
  const targets = spec.mounts.filter(({ Type }) => Type !== 'tmpfs' && Type !== 'image').map(({ Target }) => Target);
  if (targets.length > 0)
    log('warn', 'The data in volumes does not move between hosts.', { container, targets: targets.join(', ') });
}
