/** @file Creates or replaces one container. */
import { randomBytes } from 'node:crypto';
import { codes, HyperSyncError } from '@hypersync/base';
import type { Deployment, PublishedPort } from './deploy-request.ts';
import { isActive, type ContainerDetails } from './engine.ts';
import { containerName, LABELS, labelsOf, temporaryName, type Owner } from './labels.ts';
import { pollUntil, type Leadership } from './leadership.ts';
import { recover } from './recover.ts';
import { recordStop } from './stop-records.ts';

export interface DeploySettings {
  readonly stopSeconds: number;
  readonly startupMs: number;
  readonly network: string | undefined;
}

/** The answer to a successful deploy. */
export interface DeployResult {
  readonly status: 'deployed';
  readonly environment: string;
  readonly node: string;
  readonly fencingToken: number;
  readonly name: string;
  readonly image: string;
  /** The container's name on the engine. */
  readonly container: string;
  readonly containerId: string;
  /** The ID of the container that it replaced. */
  readonly replaced: string | null;
  readonly pulled: boolean;
}

const HEALTH_TIMEOUT_MS = 120_000;

/**
 * Deploys a container. The previous one is stopped as late as possible and removed only when the new one runs. The two
 * never run together, because they may need the same ports. The caller runs one deploy of a name at a time.
 */
export async function deploy(
  leadership: Leadership,
  request: Deployment,
  settings: DeploySettings,
): Promise<DeployResult> {
  const { engine, owner } = leadership;
  const name = containerName(owner.environment, request.name);
  await previousContainer(leadership, name);
  const pulled = await provideImage(leadership, request);
  await recover(leadership, name);
  const previous = await previousContainer(leadership, name);

  const id = await engine.create(
    temporaryName(name, randomBytes(4).toString('hex')),
    configOf(request, owner, settings),
  );
  // If the engine or the leadership is gone, this fails too, and the next adoption on this engine does the same.
  const rollBack = (): Promise<void> => engine.remove(id).then(() => recover(leadership, name));
  let stopRecord: string | undefined;
  let failure: string | null;
  try {
    if (previous !== null && isActive(previous)) {
      stopRecord = await recordStop(engine, owner, previous, settings.stopSeconds);
      await engine.stop(previous.id, settings.stopSeconds);
    }
    failure = await startAndWatch(leadership, id, settings.startupMs);
  } catch (thrown) {
    await rollBack();
    throw thrown;
  }
  if (failure !== null) {
    await rollBack();
    const kept = await engine.inspect(name);
    const outcome = kept === null ? 'Nothing was deployed.' : `The previous container was kept and is ${kept.state}.`;
    throw new HyperSyncError(codes.containerStartFailed, `The new container for ${name} ${failure} ${outcome}`);
  }
  if (previous !== null) await engine.remove(previous.id);
  await engine.rename(id, name);
  if (stopRecord !== undefined) await engine.removeVolume(stopRecord);
  return {
    status: 'deployed',
    environment: owner.environment,
    node: owner.nodeId,
    fencingToken: owner.token,
    name: request.name,
    image: request.image.text,
    container: name,
    containerId: id,
    replaced: previous?.id ?? null,
    pulled,
  };
}

async function previousContainer({ engine, owner }: Leadership, name: string): Promise<ContainerDetails | null> {
  const container = await engine.inspect(name);
  if (container === null || container.labels[LABELS.environment] === owner.environment) return container;
  throw new HyperSyncError(
    codes.containerNameInUse,
    `The container ${name} exists and does not belong to the environment "${owner.environment}".`,
  );
}

/** Returns whether the image was pulled. */
async function provideImage({ engine, signal }: Leadership, { image, pull, auth }: Deployment): Promise<boolean> {
  if (pull !== 'always' && (await engine.hasImage(image))) return false;
  if (pull === 'never')
    throw new HyperSyncError(codes.imageUnavailable, `The Docker engine lacks ${image.text}, and "pull" is "never".`);
  await engine.pull(image, auth, signal);
  return true;
}

/** Starts a container. Returns null if it stays up and becomes healthy, and otherwise the end of a sentence. */
async function startAndWatch(leadership: Leadership, id: string, startupMs: number): Promise<string | null> {
  const { engine } = leadership;
  const refusal = await engine.start(id);
  if (refusal !== null) return `could not be started: ${refusal}.`;
  const stableAt = performance.now() + startupMs;
  let failure: string | null = null;
  const isDecided = await pollUntil(leadership, startupMs + HEALTH_TIMEOUT_MS, async () => {
    const isStable = performance.now() >= stableAt;
    const container = await engine.inspect(id);
    failure = failureOf(container);
    return failure !== null || (isStable && container?.health !== 'starting');
  });
  return isDecided ? failure : `did not become healthy within ${HEALTH_TIMEOUT_MS / 1000} s.`;
}

function failureOf(container: ContainerDetails | null): string | null {
  if (container === null) return 'was removed while it started.';
  if (container.state !== 'running') return `exited with code ${container.exitCode}.`;
  if (container.restarts > 0) return 'exited and was restarted.';
  return container.health === 'unhealthy' ? 'failed its health check.' : null;
}

function configOf(request: Deployment, owner: Owner, settings: DeploySettings): object {
  const {
    image,
    name,
    command,
    env = {},
    ports = [],
    network = settings.network,
    restart = 'unless-stopped',
  } = request;
  const published = [...Map.groupBy(ports, ({ container, protocol = 'tcp' }) => `${container}/${protocol}`)];
  const bindingOf = ({ address = '', host }: PublishedPort): object => ({ HostIp: address, HostPort: String(host) });
  return {
    Image: image.text,
    Cmd: command,
    Env: Object.entries(env).map(([variable, value]) => `${variable}=${value}`),
    Labels: { ...labelsOf(owner), [LABELS.name]: name },
    ExposedPorts: Object.fromEntries(published.map(([port]) => [port, {}])),
    HostConfig: {
      NetworkMode: network,
      PortBindings: Object.fromEntries(published.map(([port, bindings]) => [port, bindings.map(bindingOf)])),
      RestartPolicy: { Name: restart },
    },
  };
}
