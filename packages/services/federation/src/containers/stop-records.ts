/**
 * @file Records of the containers that an agent stops. The agent writes the record and then checks the fence, while a
 * new leader raises the fence and then reads the records. So either the stop is refused, or the new leader knows of it,
 * waits for it, and starts the container again. A container that an operator stopped has no record and stays stopped.
 */
import { isActive, type ContainerDetails, type Engine } from './engine.ts';
import { finalNameOf, LABELS, labelsOf, type Owner } from './labels.ts';

const STOP_LABELS = {
  container: 'hypersync.federation.container',
  finalName: 'hypersync.federation.container-name',
  startedAt: 'hypersync.federation.started-at',
  graceSeconds: 'hypersync.federation.stop-seconds',
} as const;

export interface StopRecord {
  readonly volume: string;
  readonly containerId: string;
  readonly finalName: string;
  /** Identifies the run of the container that was to be stopped. */
  readonly startedAt: string;
  readonly graceSeconds: number;
}

/** Records that `container` is about to be stopped, and returns the name of the record's volume. */
export async function recordStop(
  engine: Engine,
  owner: Owner,
  container: ContainerDetails,
  graceSeconds: number,
): Promise<string> {
  const { name } = await engine.createVolume(`hypersync-stop-${container.id}-${owner.token}`, {
    ...labelsOf(owner),
    [LABELS.record]: 'stop',
    [STOP_LABELS.container]: container.id,
    [STOP_LABELS.finalName]: finalNameOf(container),
    [STOP_LABELS.startedAt]: container.startedAt,
    [STOP_LABELS.graceSeconds]: String(graceSeconds),
  });
  return name;
}

export async function stopRecords(engine: Engine, environment: string): Promise<readonly StopRecord[]> {
  const volumes = await engine.volumes({ [LABELS.environment]: environment, [LABELS.record]: 'stop' });
  return volumes.map(({ name, labels }) => ({
    volume: name,
    containerId: labels[STOP_LABELS.container] ?? '',
    finalName: labels[STOP_LABELS.finalName] ?? '',
    startedAt: labels[STOP_LABELS.startedAt] ?? '',
    graceSeconds: Number(labels[STOP_LABELS.graceSeconds] ?? 0),
  }));
}

/** Whether the recorded stop may still take effect: the same run continues, and the record has not been withdrawn. */
export async function isStopPending(engine: Engine, environment: string, record: StopRecord): Promise<boolean> {
  const container = await engine.inspect(record.containerId);
  if (container === null || !isActive(container) || container.startedAt !== record.startedAt) return false;
  return (await stopRecords(engine, environment)).some(({ volume }) => volume === record.volume);
}
