/** @file Carries out a caller's request to deploy or remove a container, and records the result. */
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import type { ContainerDetails } from './engine/container.ts';
import { containerName, LABELS, nextVersion, versionOf } from './engine/labels.ts';
import { deploy, type Change, type DeployContext, type Deployed } from './lifecycle/deploy.ts';
import { ownContainer } from './lifecycle/inspect.ts';
import type { Leadership } from './lifecycle/leadership.ts';
import { recoverForDeploy } from './lifecycle/recover.ts';
import { removeContainer } from './lifecycle/stop.ts';
import { applyRecord, describeContainer, supersedes } from './records/convert.ts';
import type { RecordCache } from './records/record-cache.ts';
import type { StoredRecord } from './records/record.ts';
import { applyRequest } from './spec/apply-request.ts';
import type { Deployment } from './spec/request.ts';
import { EMPTY_SPEC, type ContainerSpec } from './spec/spec.ts';

/** The parts and settings of the handover that a request uses. */
export interface RequestContext extends DeployContext {
  readonly records: RecordCache;
  readonly network: string | undefined;
}

interface Result {
  readonly environment: string;
  readonly node: string;
  readonly fencingToken: number;
  readonly name: string;
  readonly image: string;
  /** The container's name on the engine. */
  readonly container: string;
}

/** The answer to a successful deploy. */
export interface DeployResult extends Result, Deployed {
  readonly status: 'deployed';
  /** Whether a leader on another engine would know of this deploy. */
  readonly recorded: boolean;
}

/** The answer to a successful removal. */
export interface RemovalResult extends Result {
  readonly status: 'removed';
  /** The names of the volumes that the container had on this engine. They still exist. */
  readonly volumes: readonly string[];
}

/**
 * Deploys a container with the request's changes to its latest settings, and records the result under the deploy's
 * `id`.
 */
export async function deployRequested(
  leadership: Leadership,
  id: string,
  request: Deployment,
  context: RequestContext,
): Promise<DeployResult> {
  const { records, network } = context;
  const result = describeRequest(leadership, request.name, request.image.text);
  const name = result.container;
  const storeState = await records.refresh(leadership);
  const record = records.get(name);
  const { reset = false, pull = 'missing' } = request;

  // The latest settings are in the record if this engine has not caught up with it yet.
  const latestSpec = (inherited: ContainerSpec, previous: ContainerDetails | null): ContainerSpec => {
    if (!record?.isUsable || !supersedes(record, previous)) return inherited;
    if (record.container === null) return EMPTY_SPEC;
    const resetByName = typeof reset === 'boolean' ? [] : reset;
    const waived = reset === true ? record.container.requires : resetByName;
    return applyRecord(name, inherited, record.container, waived);
  };
  const change: Change = {
    name,
    spec: (inherited, previous) => {
      if (reset !== true) checkReadable(name, record, previous);
      return applyRequest(latestSpec(inherited, previous), request, network);
    },
    labels: (previous) => ({
      [LABELS.name]: request.name,
      [LABELS.version]: String(versionAfter(record, previous)),
      [LABELS.pull]: pull,
      [LABELS.deploy]: id,
    }),
    provideImage: async () => ({ image: request.image.text, pulled: await pullIfNeeded(leadership, request) }),
  };
  const deployed = await deploy(leadership, change, context);
  const recorded = storeState !== 'absent' && (await recordDeploy(leadership, name, records));
  return { status: 'deployed', ...result, ...deployed, recorded };
}

/** @throws HS-2553 if the latest settings are in a record that this agent cannot read. */
function checkReadable(name: string, record: StoredRecord | undefined, previous: ContainerDetails | null): void {
  const localVersion = previous === null ? 0 : versionOf(previous);
  if (record === undefined || record.isUsable || record.version <= localVersion) return;
  throw new HyperSyncError(
    codes.settingsNotKept,
    `The latest settings of ${name} are in an unusable record. ${record.problem}`,
    {
      hint: 'Give all agents the same seals, or deploy with "reset": true and every setting.',
    },
  );
}

/** Returns whether the image was pulled. */
async function pullIfNeeded({ engine, accepting }: Leadership, { image, pull, auth }: Deployment): Promise<boolean> {
  if (pull !== 'always' && (await engine.inspectImage(image.text)) !== null) return false;
  if (pull === 'never')
    throw new HyperSyncError(codes.imageUnavailable, `The Docker engine lacks ${image.text}, and "pull" is "never".`);
  await engine.pull(image, auth, accepting);
  return true;
}

/**
 * Records a deploy for other hosts, and returns whether that succeeded. If not, each check of the engine tries again.
 */
async function recordDeploy(leadership: Leadership, name: string, records: RecordCache): Promise<boolean> {
  try {
    const container = await ownContainer(leadership, name);
    if (container !== null) await records.put(leadership, name, await describeContainer(leadership, container));
    return container !== null;
  } catch (thrown) {
    // If the leadership has ended, the next leader does not know of the deploy, so the caller has to repeat it there.
    leadership.signal.throwIfAborted();
    const { code, message } = errorFrom(thrown);
    leadership.log('warn', 'A deploy is not recorded for other hosts yet.', { container: name, code, error: message });
    return false;
  }
}

/**
 * Removes a container. The removal is recorded first, because the next leader would otherwise start the container
 * again.
 */
export async function removeRequested(
  leadership: Leadership,
  requested: string,
  { records }: RequestContext,
): Promise<RemovalResult> {
  const { environment } = leadership.owner;
  const name = containerName(environment, requested);
  const storeState = await records.refresh(leadership);
  if (storeState === 'unreachable')
    throw new HyperSyncError(codes.deploymentRecordsUnavailable, `The removal of ${name} cannot be recorded.`);
  await recoverForDeploy(leadership, name);
  const local = await ownContainer(leadership, name);
  const record = records.get(name);
  const isRecorded = record !== undefined && (!record.isUsable || record.container !== null);
  if (local === null && !isRecorded)
    throw new HyperSyncError(
      codes.containerNotFound,
      `The environment "${environment}" has no container "${requested}".`,
    );
  if (storeState === 'available')
    await records.put(leadership, name, { version: versionAfter(record, local), container: null });
  await removeContainer(leadership, name);
  const recordedImage = record?.isUsable ? record.container?.image : undefined;
  const result = describeRequest(leadership, requested, local?.image ?? recordedImage ?? 'unknown');
  return { status: 'removed', ...result, volumes: local?.mounts.flatMap(({ Name }) => Name ?? []) ?? [] };
}

function versionAfter(record: StoredRecord | undefined, local: ContainerDetails | null): number {
  return nextVersion(record?.version ?? 0, local === null ? 0 : versionOf(local));
}

function describeRequest({ owner }: Leadership, name: string, image: string): Result {
  const { environment, nodeId: node, token: fencingToken } = owner;
  return { environment, node, fencingToken, name, image, container: containerName(environment, name) };
}
