/** @file Creates or replaces one container. */
import { posix } from 'node:path';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { Labels } from '../engine/api.ts';
import { isActive, type ContainerDetails } from '../engine/container.ts';
import { labelsOf, temporaryName } from '../engine/labels.ts';
import type { Admission } from '../spec/admission.ts';
import { createContainer, EMPTY_SPEC, isBelow, type ContainerSpec } from '../spec/spec.ts';
import { ownContainer, readSpec } from './inspect.ts';
import { forRollback, pollUntil, type Leadership } from './leadership.ts';
import { recover, recoverForDeploy, removeReplacement } from './recover.ts';
import type { Rescuer } from './rescuer.ts';
import { removeRecord, stopRecords, stopTimeout } from './stop-records.ts';
import { stopContainer } from './stop.ts';

/** What all deploys of an agent share. */
export interface DeployContext {
  readonly startupMs: number;
  readonly admission: Admission;
  readonly rescuer: Rescuer;
}

/** A deploy, from a request or from a record. */
export interface Change {
  /** The container's name on the engine. */
  readonly name: string;
  /** Returns the new container's settings. */
  spec(inherited: ContainerSpec, previous: ContainerDetails | null): ContainerSpec;
  /** Returns the labels that identify the new container. */
  labels(previous: ContainerDetails | null): Labels;
  /** Makes the image available, and returns the reference to create the container from. */
  provideImage(): Promise<{ readonly image: string; readonly pulled: boolean }>;
}

export interface Deployed {
  readonly containerId: string;
  /** The ID of the container that it replaced. */
  readonly replaced: string | null;
  readonly pulled: boolean;
}

interface Plan {
  readonly name: string;
  readonly previous: ContainerDetails | null;
  readonly inherited: ContainerSpec;
  readonly spec: ContainerSpec;
}

const HEALTH_TIMEOUT_MS = 120_000;

/**
 * Deploys a container. The previous one is stopped as late as possible and removed only when the new one runs. The two
 * never run together, because they may need the same ports and volumes. The caller runs one deploy of a name at a time.
 */
export async function deploy(leadership: Leadership, change: Change, context: DeployContext): Promise<Deployed> {
  const { engine, owner } = leadership;
  const { name } = change;
  await recoverForDeploy(leadership, name);
  const planBeforePull = await planDeploy(leadership, change, context);
  const { image, pulled } = await change.provideImage();
  // A pull can take minutes, during which an operator may have changed the container.
  const plan = pulled ? await planDeploy(leadership, change, context) : planBeforePull;
  await checkNothingIsLost(leadership, plan, image);
  leadership.accepting.throwIfAborted();

  const labels = { ...labelsOf(owner), ...change.labels(plan.previous) };
  let id: string | null = null;
  try {
    id = await createContainer(engine, plan.spec, { name: temporaryName(name, 'next'), image, labels });
    await context.admission.checkCreated(engine, plan.spec, plan.inherited);
    await swap(leadership, plan, id, context);
    context.rescuer.cancel(name);
  } catch (thrown) {
    if (await rollBack(leadership, plan, id)) context.rescuer.cancel(name);
    leadership.signal.throwIfAborted();
    const current = await engine.inspect(name);
    // Removing the previous container commits a deploy. If that had happened, the recovery has completed the deploy
    // instead of undoing it, and the deploy has succeeded.
    if (current?.id !== id || errorFrom(thrown).code === codes.containerStartFailed) throw withOutcome(thrown, current);
  }
  return { containerId: id, replaced: plan.previous?.id ?? null, pulled };
}

async function planDeploy(leadership: Leadership, change: Change, { admission }: DeployContext): Promise<Plan> {
  const previous = await ownContainer(leadership, change.name);
  const inherited = previous === null ? EMPTY_SPEC : await readSpec(leadership, previous);
  const spec = await admission.admit(leadership.engine, change.spec(inherited, previous), inherited);
  return { name: change.name, previous, inherited, spec };
}

/** @throws HS-2553 if the replacement would take the network from another container, or hide data. */
async function checkNothingIsLost({ engine }: Leadership, plan: Plan, image: string): Promise<void> {
  const { name, previous, inherited, spec } = plan;
  if (previous === null) return;
  for (const other of await engine.containers({})) {
    const provider = /^container:(.+)$/.exec(other.host.NetworkMode ?? '')?.[1];
    if (provider === undefined || !isActive(other) || (await engine.inspect(provider))?.id !== previous.id) continue;
    const message = `The container ${other.name} shares the network of ${name}, and would lose it.`;
    throw new HyperSyncError(codes.settingsNotKept, message, { hint: `Stop ${other.name}, and deploy again.` });
  }

  const defaults = (await engine.inspectImage(image))?.Config;
  const declared = Object.keys(defaults?.Volumes ?? {}).map((path) => posix.resolve('/', path));
  const decided = [...spec.mounts.map(({ Target }) => Target), ...spec.detached, ...Object.keys(spec.host.Tmpfs ?? {})];
  const kept = spec.mounts.filter((mount) => inherited.mounts.includes(mount));
  const hidden = declared.find((path) => !decided.includes(path) && kept.some(({ Target }) => isBelow(path, Target)));
  if (hidden !== undefined)
    throw new HyperSyncError(
      codes.settingsNotKept,
      `The image ${image} declares a new volume at ${hidden}, which would hide the data that ${name} has there.`,
      { hint: `Copy that data into a volume, and name it in "volumes" with the target ${hidden}.` },
    );
}

async function swap(leadership: Leadership, plan: Plan, id: string, context: DeployContext): Promise<void> {
  const { engine, owner } = leadership;
  const { name, previous, spec } = plan;
  let copyId: string | null = null;
  if (previous !== null && isActive(previous)) {
    const replacement = { id, stopSeconds: stopTimeout(leadership, spec) };
    const stop = await stopContainer(leadership, previous, 'deploy', (recorded) =>
      context.rescuer.watch({ ...recorded, owner, replacement }, engine.apiVersion),
    );
    copyId = stop.copyId;
  }
  await startAndWatch(leadership, { id, name }, context.startupMs);
  // The removal is not forced, so it fails if a rollback has started the previous container again.
  if (previous !== null && (await ownContainer(leadership, previous.id)) !== null)
    await engine.removeStopped(previous.id);
  await engine.rename(id, name);
  if (copyId !== null) await engine.remove(copyId);
  for (const record of await stopRecords(leadership, name)) await removeRecord(leadership, record);
}

/**
 * Undoes a failed deploy, and returns whether that succeeded. A failed rollback is repeated at the next check of the
 * engine, or by a newer leader on this engine.
 */
async function rollBack(leadership: Leadership, { name, previous }: Plan, id: string | null): Promise<boolean> {
  const claim = forRollback(leadership);
  try {
    if (previous === null && id !== null) await removeReplacement(claim, id);
    await recover(claim, name, leadership.signal.aborted ? 'deploys' : 'all');
    return true;
  } catch (thrown) {
    const { code, message } = errorFrom(thrown);
    if (code !== codes.staleFencingToken)
      claim.log('error', 'Container handover failed, and will be retried.', { container: name, code, error: message });
    return false;
  }
}

/** Extends the error of a container that did not start with what has become of the previous container. */
function withOutcome(thrown: unknown, kept: ContainerDetails | null): unknown {
  const { code, message } = errorFrom(thrown);
  if (code !== codes.containerStartFailed) return thrown;
  const outcome = kept === null ? 'Nothing was deployed.' : `The previous container was kept and is ${kept.state}.`;
  return new HyperSyncError(code, `${message} ${outcome}`);
}

/**
 * Starts the new container, and waits until it has stayed up for `startupMs` and is healthy.
 * @throws HS-2549 if it does not.
 */
async function startAndWatch(
  leadership: Leadership,
  { id, name }: { readonly id: string; readonly name: string },
  startupMs: number,
): Promise<void> {
  const { engine } = leadership;
  const failed = (how: string): HyperSyncError =>
    new HyperSyncError(codes.containerStartFailed, `The new container for ${name} ${how}`);
  const refusal = await engine.start(id);
  if (refusal !== null) throw failed(`could not be started: ${refusal}.`);
  const stableAt = performance.now() + startupMs;
  const isHealthy = await pollUntil(leadership, startupMs + HEALTH_TIMEOUT_MS, async () => {
    const isStable = performance.now() >= stableAt;
    const container = await engine.inspect(id);
    if (container === null) throw failed('exited or was removed while it started.');
    if (container.state !== 'running') throw failed(`exited with code ${container.exitCode}.`);
    if (container.restarts > 0) throw failed('exited and was restarted.');
    if (container.health === 'unhealthy') throw failed('failed its health check.');
    return isStable && container.health !== 'starting';
  });
  if (!isHealthy) throw failed(`did not become healthy within ${HEALTH_TIMEOUT_MS / 1000} s.`);
}
