/** @file Completes or undoes what an interrupted deploy or a drain has left on the engine. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import { isActive, type Container, type ContainerDetails } from '../engine/container.ts';
import { finalNameOf, LABELS } from '../engine/labels.ts';
import { ownContainer, ownContainers } from './inspect.ts';
import type { Claim } from './leadership.ts';
import { stopRecords, stopTimeout, waitForStop, withdrawStop, type StopRecord } from './stop-records.ts';

/** Which stops a recovery undoes: every stop by an agent, only the stops for a deploy, or none. */
export type Undo = 'all' | 'deploys' | 'none';

/** Returns the final names of the containers that need {@link recover}. */
export async function namesToRecover(claim: Claim, containers: readonly Container[]): Promise<ReadonlySet<string>> {
  const unfinished = containers.filter(
    (container) => finalNameOf(container) !== container.name || isUnstartedCopy(container),
  );
  const stopped = await stopRecords(claim);
  return new Set([...unfinished.map(finalNameOf), ...stopped.map(({ finalName }) => finalName)]);
}

/**
 * Leaves at most one container for `name`, and starts it if an agent stopped it. A deploy is undone as long as the
 * previous container or its copy exists, and otherwise completed. It can be repeated after a failure at any point.
 * @throws HS-2549 if the container does not start.
 */
export async function recover(claim: Claim, name: string, undo: Undo): Promise<void> {
  const { engine } = claim;
  const containers = await ownContainers(claim);
  const temporary = containers.filter((container) => container.name !== name && finalNameOf(container) === name);
  const copies = temporary.filter((container) => container.name.startsWith(`${name}.copy-`));
  const replacements = temporary.filter((container) => !copies.includes(container));
  const started = replacements.filter(({ state }) => state !== 'created');
  const records = await stopRecords(claim, name);

  for (const replacement of replacements) if (!started.includes(replacement)) await discard(claim, replacement);
  for (const record of records) await waitForStop(claim, record);
  for (const copy of copies) {
    if ((await ownContainer(claim, name)) === null) await engine.rename(copy.id, name);
    else await engine.remove(copy.id);
  }

  const isForDeploy = ({ reason }: StopRecord): boolean =>
    reason === null ? replacements.length > 0 : reason === 'deploy';
  const mayStart = undo === 'all' || (undo === 'deploys' && records.every(isForDeploy));
  const previous = await ownContainer(claim, name);
  if (previous !== null) {
    for (const { id } of started) await stopReplacement(claim, id);
    const wasInterrupted = previous.isInterrupted && replacements.length > 0;
    if (mayStart && (wasInterrupted || wasStoppedByAgent(previous, records))) await startAgain(claim, previous);
  }
  // The replacement is removed last. Until the previous container runs again, a delayed request of the interrupted
  // deploy can still remove it, and the replacement is then the only container left.
  for (const replacement of started) {
    if ((await ownContainer(claim, name)) === null) await complete(claim, replacement);
    else await discard(claim, replacement);
  }
  if (mayStart || (previous !== null && isActive(previous)))
    for (const record of records) await withdrawStop(claim, record);
}

/**
 * Completes or undoes an interrupted deploy before a new one. A container that cannot start is left stopped, so that it
 * can be replaced.
 */
export async function recoverForDeploy(claim: Claim, name: string): Promise<void> {
  try {
    await recover(claim, name, 'deploys');
  } catch (thrown) {
    if (errorFrom(thrown).code !== codes.containerStartFailed) throw thrown;
    await recover(claim, name, 'none');
  }
}

function wasStoppedByAgent(container: ContainerDetails, records: readonly StopRecord[]): boolean {
  const isThisRun = ({ containerId, startedAt }: StopRecord): boolean =>
    containerId === container.id && startedAt === container.startedAt;
  return isUnstartedCopy(container) || (container.state === 'exited' && records.some(isThisRun));
}

function isUnstartedCopy({ name, state, labels }: Container): boolean {
  return state === 'created' && labels[LABELS.copyOf] === name;
}

async function startAgain({ engine, log }: Claim, { id, name }: ContainerDetails): Promise<void> {
  const refusal = await engine.start(id);
  if (refusal === null) return log('info', 'Started a container that an agent had stopped.', { container: name });
  if ((await engine.inspect(id)) !== null) throw startFailure(name, refusal);
}

/** Returns the error for a container that the engine refused to start. */
export function startFailure(name: string, refusal: string): HyperSyncError {
  return new HyperSyncError(codes.containerStartFailed, `The container ${name} could not be started: ${refusal}.`);
}

/** Stops a deploy's new container within its stop timeout, because it may already have written to the volumes. */
async function stopReplacement(claim: Claim, id: string): Promise<void> {
  const container = await claim.engine.inspect(id);
  if (container !== null && isActive(container)) await claim.engine.stop(id, stopTimeout(claim, container));
}

/** Stops and removes the new container of a deploy. */
export async function removeReplacement(claim: Claim, id: string): Promise<void> {
  await stopReplacement(claim, id);
  if ((await ownContainer(claim, id)) !== null) await claim.engine.remove(id);
}

async function discard(claim: Claim, replacement: Container): Promise<void> {
  await removeReplacement(claim, replacement.id);
  claim.log('warn', 'Rolled back an interrupted deploy.', { container: finalNameOf(replacement) });
}

/**
 * Completes a deploy by starting and renaming its new container. That container is down if the engine has restarted, or
 * if a rollback stopped it just before the previous container was removed.
 */
async function complete({ engine, log }: Claim, replacement: Container): Promise<void> {
  const name = finalNameOf(replacement);
  const container = await engine.inspect(replacement.id);
  if (container === null) return;
  const refusal = isActive(container) ? null : await engine.start(container.id);
  await engine.rename(container.id, name);
  log('warn', 'Completed an interrupted deploy.', { container: name });
  if (refusal !== null) throw startFailure(name, refusal);
}
