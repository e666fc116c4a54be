/** @file Completes or undoes what an interrupted deploy or a drain has left on the engine. */
import type { Container } from './engine.ts';
import { finalNameOf, LABELS } from './labels.ts';
import { pollUntil, type Leadership } from './leadership.ts';
import { isStopPending, stopRecords, type StopRecord } from './stop-records.ts';

/** How long a recorded stop may take beyond its grace period before it is presumed never to have been sent. */
const STOP_MARGIN_MS = 5000;

/** Lists the containers of the leader's environment. */
export function ownContainers({ engine, owner }: Pick<Leadership, 'engine' | 'owner'>): Promise<readonly Container[]> {
  return engine.containers({ [LABELS.environment]: owner.environment });
}

/** Returns the final names of the containers that need {@link recover}. */
export async function namesToRecover(leadership: Leadership): Promise<ReadonlySet<string>> {
  const unfinished = (await ownContainers(leadership)).filter((container) => finalNameOf(container) !== container.name);
  const stopped = await stopRecords(leadership.engine, leadership.owner.environment);
  return new Set([...unfinished.map(finalNameOf), ...stopped.map(({ finalName }) => finalName)]);
}

/** Leaves at most one container for `finalName`, and starts it if an agent stopped it. */
export async function recover(leadership: Leadership, finalName: string): Promise<void> {
  for (const container of await ownContainers(leadership))
    if (container.name !== finalName && finalNameOf(container) === finalName) await settleDeploy(leadership, container);
  for (const record of await stopRecords(leadership.engine, leadership.owner.environment))
    if (record.finalName === finalName) await undoStop(leadership, record);
}

/** Removing the previous container is what commits a deploy. Before that step it is undone, and after it completed. */
async function settleDeploy({ engine, log }: Leadership, replacement: Container): Promise<void> {
  const name = finalNameOf(replacement);
  if (replacement.state !== 'created' && (await engine.inspect(name)) === null) {
    await engine.rename(replacement.id, name);
    log('warn', 'Completed an interrupted deploy.', { container: name });
  } else {
    await engine.remove(replacement.id);
    log('warn', 'Rolled back an interrupted deploy.', { container: name });
  }
}

async function undoStop(leadership: Leadership, record: StopRecord): Promise<void> {
  const { engine, owner, log } = leadership;
  const timeoutMs = record.graceSeconds * 1000 + STOP_MARGIN_MS;
  await pollUntil(leadership, timeoutMs, async () => !(await isStopPending(engine, owner.environment, record)));
  const container = await engine.inspect(record.containerId);
  const isOwn = container?.labels[LABELS.environment] === owner.environment;
  if (isOwn && container.state === 'exited' && container.startedAt === record.startedAt) {
    // A failure is not retried, because it would block the deploy that replaces this container.
    const error = await engine.start(container.id);
    if (error === null) log('info', 'Started a container that an agent had stopped.', { container: container.name });
    else log('error', 'Cannot start a container that an agent had stopped.', { container: container.name, error });
  }
  await engine.removeVolume(record.volume);
}
