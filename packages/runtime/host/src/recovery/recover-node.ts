import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codes, HyperSyncError, type Random } from '@hypersync/base';
import { pathExists } from '@hypersync/base/platform';
import { fallbackIf, isSystemCallError } from '@hypersync/base/system-error';
import type { NodeId } from '@hypersync/interface';
import { KeyValue, type StateMachine } from '@hypersync/state';
import { nodeAuditPaths } from '../audit/files.ts';
import { openAuditLog } from '../audit/open-audit-log.ts';
import { durableStorage, keepEpochs, lockDataFolder, moveKeptEpochs } from '../datadir/durable-storage.ts';
import { readExclusion } from '../datadir/exclusion-file.ts';
import type { Epoch } from '../epoch/epoch.ts';
import { admission, type BootstrapOptions } from '../node/bootstrap.ts';
import type { Host } from '../plugins/host.ts';
import { salvageFor, type Departure, type Salvaged } from './leave-mechanism.ts';
import { recoveredMembers, type MemberChoice } from './recovered-members.ts';
import { beginRecovered, salvageWith } from './salvage.ts';

/** Describes the surviving member. By default, `peers` are the other members of the recovered cluster. */
export interface RecoverOptions extends BootstrapOptions {
  readonly host: Host;
  readonly dataDir: string;
  readonly random?: Random;
  /** Recovers even from a node that was removed, which lacks every later write and erasure. */
  readonly allowWeaker?: boolean;
  readonly members?: MemberChoice;
  /** Whether nobody maintains `peers`, as on a host from `init`, so that they express no choice. */
  readonly hasStalePeers?: boolean;
  /** Starts the new cluster with another mechanism. */
  readonly departure?: Departure | undefined;
}

interface Recovery {
  readonly epoch: Epoch;
  /** The directory in which the earlier epochs are kept. */
  readonly kept: string;
  /** The former members that the epoch lacks. */
  readonly leftOut: readonly NodeId[];
  readonly gap: Salvaged['gap'];
}

/**
 * Forces a new cluster from one member's data after a majority is permanently lost. The member's state, as `machine`
 * computes it, starts a later epoch. The data directory is locked meanwhile, and the start and end of the recovery are
 * written to its audit log. If recovery is refused, the stored epochs are unchanged.
 *
 * @throws HS-2026 if the data directory is in use.
 * @throws HS-2052 if the node was removed from its cluster.
 * @throws HS-2013, HS-2014, HS-2016 or HS-2056 if these members may not form a cluster.
 * @throws HS-2050, HS-2051 or HS-2053 if the data cannot be salvaged.
 */
export async function recoverNode(options: RecoverOptions, machine: StateMachine = new KeyValue()): Promise<Recovery> {
  const { host, dataDir, nodeId: self, random } = options;
  // Check before locking, because taking the lock would create a misspelled directory.
  if (!pathExists(join(dataDir, 'epochs')))
    throw new HyperSyncError(codes.invalidEpoch, `The data directory ${dataDir} contains no epoch to recover.`);
  await using opened = new AsyncDisposableStack();
  opened.defer(await lockDataFolder(dataDir));
  const {
    last: salvaged,
    next,
    gap,
  } = await salvageWith(salvageFor(options.departure), { host, dataDir, self, machine });
  if (options.allowWeaker !== true && (await wasRemoved(dataDir, salvaged.epoch.number))) throw removedError(self);
  const members = recoveredMembers(salvaged, options, options.members ?? 'peers');
  const leftOut = salvaged.epoch.members.map(({ id }) => id).filter((id) => !members.some((one) => one.id === id));
  const bootstrap = { ...next, members };
  admission(host)(bootstrap, { mostMembersSoFar: members.length, needsMinimum: true });
  const audit = await openAuditLog({ ...nodeAuditPaths(dataDir), node: self });
  opened.defer(() => audit.close());
  const facts = { from: salvaged.epoch.number, mechanism: bootstrap.mechanism, members: members.map(({ id }) => id) };
  await audit.record({ by: 'local', event: 'cluster.recovering', facts });
  const kept = await keepEpochs(dataDir);
  const epoch = await beginRecovered(
    salvaged,
    { storage: await durableStorage(dataDir, self), bootstrap, self },
    random,
  );
  await moveKeptEpochs(dataDir, epoch.number);
  await audit.record({
    by: 'local',
    event: 'cluster.recovered',
    facts: { ...facts, epoch: epoch.number, kept, leftOut },
  });
  return { epoch, kept, leftOut, gap };
}

function removedError(self: NodeId): HyperSyncError {
  return new HyperSyncError(
    codes.nodeNotInCluster,
    `Node "${self}" was removed from its cluster, so it lacks every later write and erasure. Nothing has changed.`,
    {
      hint: 'Recover from a node that was a member until the end, or from a backup. If neither is left, pass --allow-weaker, or set allowWeaker in a program. Then restore the newest key backup, and repeat the later erasures.',
    },
  );
}

async function wasRemoved(dataDir: string, lastEpoch: number): Promise<boolean> {
  const exclusion = await readExclusion(dataDir);
  if (exclusion === null) return auditRecordsRemoval(dataDir);
  return (exclusion.kind === 'removed' || exclusion.kind === 'refused') && exclusion.epoch >= lastEpoch;
}

/**
 * Returns whether the audit log records the node's removal, and no later epoch. The first releases stored a removal
 * nowhere else. An I/O error is ignored, because a damaged audit log must not prevent a recovery.
 */
async function auditRecordsRemoval(dataDir: string): Promise<boolean> {
  const { directory } = nodeAuditPaths(dataDir);
  const names = (await readdir(directory).catch(fallbackIf(isSystemCallError, []))).filter((name) =>
    name.endsWith('.ndjson'),
  );
  for (const name of names.sort().reverse()) {
    const lines = (await readFile(join(directory, name), 'utf8').catch(fallbackIf(isSystemCallError, ''))).split('\n');
    for (const line of lines.reverse()) {
      if (line.includes('"event":"node.failed"') && line.includes(`"code":"${codes.nodeNotInCluster}"`)) return true;
      if (/"event":"(epoch\.began|cluster\.recovered)"/.test(line)) return false;
    }
  }
  return false;
}
