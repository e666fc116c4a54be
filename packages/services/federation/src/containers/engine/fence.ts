/**
 * @file The highest fencing token that an engine has seen for an environment. It is recorded as an empty volume for
 * each token, because creating a volume is atomic, needs no image, and outlasts both the agent and the engine.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Engine, Volume } from './engine.ts';
import { LABELS, labelsOf, type Owner } from './labels.ts';

/**
 * Checks that the engine knows no higher token, and records the owner's token if it is missing. A new record
 * replaces those of lower tokens.
 * @throws HS-2544 if there is a higher token, or if another agent has recorded the same one.
 */
export async function claimFence(engine: Engine, owner: Owner): Promise<void> {
  const name = `hypersync-fence-${owner.environment}-${owner.token}`;
  const recorded = await checkRecords(engine, owner);
  if (recorded.some((record) => record.name === name)) return;
  const created = await engine.createVolume(name, { ...labelsOf(owner), [LABELS.record]: 'fence' });
  if (created.labels[LABELS.node] !== owner.nodeId) throw staleToken(owner, created);
  // Each claimant writes its record before it reads the others. Of two concurrent claimants, the one with the lower
  // token is therefore refused here or at its next check.
  for (const record of await checkRecords(engine, owner))
    if (tokenOf(record) < owner.token) await engine.removeVolume(record.name);
}

/** Returns the leadership that claimed the engine last, or null if none has. */
export async function latestOwner(engine: Engine, environment: string): Promise<Owner | null> {
  const records = await fenceRecords(engine, environment);
  const latest = records.toSorted((a, b) => tokenOf(a) - tokenOf(b)).at(-1);
  if (latest === undefined) return null;
  return { environment, nodeId: latest.labels[LABELS.node] ?? '', token: tokenOf(latest) };
}

function fenceRecords(engine: Engine, environment: string): Promise<readonly Volume[]> {
  return engine.volumes({ [LABELS.environment]: environment, [LABELS.record]: 'fence' });
}

async function checkRecords(engine: Engine, owner: Owner): Promise<readonly Volume[]> {
  const records = await fenceRecords(engine, owner.environment);
  const winner = records.find(
    (record) =>
      tokenOf(record) > owner.token || (tokenOf(record) === owner.token && record.labels[LABELS.node] !== owner.nodeId),
  );
  if (winner !== undefined) throw staleToken(owner, winner);
  return records;
}

function tokenOf({ labels }: Volume): number {
  return Number(labels[LABELS.token]);
}

function staleToken({ nodeId, token }: Owner, record: Volume): HyperSyncError {
  const holder = record.labels[LABELS.node] ?? 'unknown';
  return new HyperSyncError(
    codes.staleFencingToken,
    `The fencing token ${token} of agent "${nodeId}" is stale: the volume ${record.name} records a claim by agent "${holder}".`,
    { details: { fencingToken: token, volume: record.name, holder } },
  );
}
