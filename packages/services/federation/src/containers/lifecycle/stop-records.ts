/**
 * @file Records of the containers that a federation agent stops. The agent writes the record and then checks the fence,
 * while a new leader raises the fence and then reads the records. So either the stop is refused, or the new leader
 * knows of the stop, waits for it, and starts the container again. A container that an operator stopped has no record
 * and stays stopped.
 *
 * A record is an empty volume. A container can stay drained for months, during which an operator may prune unused
 * volumes. A drain is therefore also recorded as a container that is never started. Pruning containers removes that
 * record only together with the drained container.
 */
import { randomBytes } from 'node:crypto';
import type { Labels, RestartPolicy } from '../engine/api.ts';
import { isActive, type ContainerDetails } from '../engine/container.ts';
import { finalNameOf, LABELS, labelsOf } from '../engine/labels.ts';
import { pollUntil, type Claim } from './leadership.ts';

const STOP_LABELS = {
  container: 'hypersync.federation.container',
  finalName: 'hypersync.federation.container-name',
  startedAt: 'hypersync.federation.started-at',
  graceSeconds: 'hypersync.federation.stop-seconds',
  reason: 'hypersync.federation.stop-reason',
  restartPolicy: 'hypersync.federation.restart-policy',
} as const;

/** Under these policies, an engine that restarts also starts a container that was stopped on purpose. */
const POLICIES_THAT_UNDO_A_STOP = ['always', 'on-failure'];
/** How long a recorded stop may take beyond its grace period before it is presumed never to have been sent. */
const STOP_MARGIN_MS = 5000;
/** The grace period that is recorded for a container whose stop timeout is unlimited. */
const UNLIMITED_GRACE_SECONDS = 3600;

export type StopReason = 'deploy' | 'drain' | 'removal';

/** An agent's recorded intention to stop one run of a container. */
export interface StopRecord {
  readonly volume: string;
  readonly containerId: string;
  readonly finalName: string;
  /** Identifies the run of the container that was to be stopped. */
  readonly startedAt: string;
  /** How long the stop can take. */
  readonly timeoutMs: number;
  /** A {@link StopReason}, or null in a record of version 0.2.0. */
  readonly reason: string | null;
  /** The restart policy to restore, if the agent changed the policy for the stop. */
  readonly restartPolicy: RestartPolicy | null;
}

/** Returns the seconds between a container's stop signal and SIGKILL. A negative number means no limit. */
export function stopTimeout({ stopSeconds }: Claim, { config }: Pick<ContainerDetails, 'config'>): number {
  return config.StopTimeout ?? stopSeconds;
}

/** Records that `container` is about to be stopped. */
export async function recordStop(claim: Claim, container: ContainerDetails, reason: StopReason): Promise<StopRecord> {
  const { engine, owner } = claim;
  const graceSeconds = stopTimeout(claim, container);
  const { Name: policy = 'no', MaximumRetryCount: retries = 0 } = container.host.RestartPolicy ?? {};
  const name = `hypersync-stop-${container.id}-${owner.token}-${randomBytes(4).toString('hex')}`;
  const volume = await engine.createVolume(name, {
    ...labelsOf(owner),
    [LABELS.record]: 'stop',
    [STOP_LABELS.container]: container.id,
    [STOP_LABELS.finalName]: finalNameOf(container),
    [STOP_LABELS.startedAt]: container.startedAt,
    [STOP_LABELS.graceSeconds]: String(graceSeconds < 0 ? UNLIMITED_GRACE_SECONDS : graceSeconds),
    [STOP_LABELS.reason]: reason,
    ...(POLICIES_THAT_UNDO_A_STOP.includes(policy) && { [STOP_LABELS.restartPolicy]: `${policy}:${retries}` }),
  });
  return parseRecord(volume);
}

/** Copies a drain's record into a container of the same name. It never runs, so any `image` will do. */
export async function preserveRecord({ engine, owner }: Claim, record: StopRecord, image: string): Promise<void> {
  const volume = await engine.inspectVolume(record.volume);
  if (volume === null) return;
  // The environment's label is cleared, because agents would otherwise adopt the container.
  const labels = { ...volume.labels, [LABELS.environment]: '', [LABELS.recordOf]: owner.environment };
  const config = { Image: image, Labels: labels, Entrypoint: ['/never-started'], HostConfig: { NetworkMode: 'none' } };
  await engine.create(record.volume, config);
}

/** Lists the environment's records, or those for one container name. */
export async function stopRecords({ engine, owner }: Claim, finalName?: string): Promise<readonly StopRecord[]> {
  const wanted = { [LABELS.record]: 'stop', ...(finalName !== undefined && { [STOP_LABELS.finalName]: finalName }) };
  const volumes = await engine.volumes({ ...wanted, [LABELS.environment]: owner.environment });
  const containers = await engine.containers({ ...wanted, [LABELS.recordOf]: owner.environment });
  const pruned = containers.filter(({ name }) => !volumes.some((volume) => volume.name === name));
  return [...volumes, ...pruned].map(parseRecord);
}

/** Reads the labels that {@link recordStop} sets atomically. Only `reason` and `restartPolicy` can be missing. */
function parseRecord({ name, labels }: { readonly name: string; readonly labels: Labels }): StopRecord {
  const [policy, retries] = labels[STOP_LABELS.restartPolicy]?.split(':') ?? [];
  return {
    volume: name,
    containerId: labels[STOP_LABELS.container] ?? '',
    finalName: labels[STOP_LABELS.finalName] ?? '',
    startedAt: labels[STOP_LABELS.startedAt] ?? '',
    timeoutMs: (Number(labels[STOP_LABELS.graceSeconds]) || 0) * 1000 + STOP_MARGIN_MS,
    reason: labels[STOP_LABELS.reason] ?? null,
    restartPolicy: policy === undefined ? null : { Name: policy, MaximumRetryCount: Number(retries) },
  };
}

/** Waits while the recorded stop may still take effect: the same run continues, and the record is not withdrawn. */
export async function waitForStop(claim: Claim, record: StopRecord): Promise<void> {
  const { engine } = claim;
  await pollUntil(claim, record.timeoutMs, async () => {
    const container = await engine.inspect(record.containerId);
    if (container === null || !isActive(container) || container.startedAt !== record.startedAt) return true;
    return (await engine.inspectVolume(record.volume)) === null;
  });
}

/** Restores the restart policy of the record's container, if that still exists, and removes the record. */
export async function withdrawStop({ engine }: Pick<Claim, 'engine'>, record: StopRecord): Promise<void> {
  if (record.restartPolicy !== null) await engine.setRestartPolicy(record.containerId, record.restartPolicy);
  await removeRecord({ engine }, record);
}

/** Removes a record's volume and, for a drain, the container that duplicates it. */
export async function removeRecord({ engine }: Pick<Claim, 'engine'>, record: StopRecord): Promise<void> {
  if (record.reason === 'drain') await engine.removeWithVolumes(record.volume);
  await engine.removeVolume(record.volume);
}
