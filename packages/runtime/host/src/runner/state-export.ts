import { codes, HyperSyncError } from '@hypersync/base';
import type { DurableImage, Sealed } from '@hypersync/interface';
import { limitsForState } from '@hypersync/sandbox';
import { KeyValue, ReplicatedState } from '@hypersync/state';
import { MemoryDisk } from '@hypersync/storage';
import { encodeEpoch, type Genesis } from '../epoch/epoch.ts';
import { EpochMember, type ExportedState, type MemberDeps } from '../member/epoch-member.ts';
import { sealedEntries } from '../epoch-kinds/entries.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { imageBytes } from '../plugins/state-capacity.ts';

const exportsInFlight = new WeakMap<EpochMember, Promise<ExportedState>>();

/**
 * Exports the durable state of a member of a mechanism that holds its own. Concurrent callers share one export.
 *
 * @throws HS-2009 to HS-2011 if the plugin fails.
 * @throws HS-2017 on timeout.
 * @throws HS-2019 if the mechanism cannot end an epoch.
 */
export async function exportState(member: EpochMember): Promise<ExportedState> {
  const { self, genesis, disk, deps } = member;
  const pending = exportsInFlight.get(member) ?? exportStored(self, genesis, disk.image(), deps);
  exportsInFlight.set(member, pending);
  try {
    return await pending;
  } finally {
    exportsInFlight.delete(member);
  }
}

/** @throws HS-2019 if the mechanism holds its own state and never reveals all of it. */
export function requireExportable({ kind, descriptor: { id, capabilities } }: EpochMember): void {
  if (kind.hasLog || capabilities.stop !== 'none') return;
  throw new HyperSyncError(
    codes.unsupportedOperation,
    `Mechanism "${id}" cannot list its keys, because it does not support ending an epoch.`,
    { hint: 'Read each key by its name, or ask your vendor for a build of the mechanism that can end an epoch.' },
  );
}

/** Registers end an epoch only with a quorum, so their replica has to be the only member. */
function alone(self: string, genesis: Genesis): Genesis {
  const { members, config } = genesis.epoch;
  const epoch = {
    ...genesis.epoch,
    members: members.filter(({ id }) => id === self),
    config: { ...config, faultyStores: 0 },
  };
  return { ...genesis, epoch };
}

/**
 * These mechanisms reveal their state only when an epoch ends. So a throwaway replica starts from a copy of the
 * member's disk, treats all other members as lost and ends the epoch alone. The real epoch is not affected.
 *
 * @internal
 */
export async function exportStored(
  self: string,
  stored: Genesis,
  image: DurableImage,
  { plugin, keys, time, seed, openRealm }: Pick<MemberDeps, 'plugin' | 'keys' | 'time' | 'seed' | 'openRealm'>,
): Promise<ExportedState> {
  const genesis = commitsLocally(plugin.descriptor) ? stored : alone(self, stored);
  const { promise: ended, resolve, reject } = Promise.withResolvers<Sealed>();
  // Avoid an unhandled rejection before the promise is awaited below.
  ended.catch(() => {});
  const ignore = (): void => {};
  const events = { decided: ignore, membership: ignore, evidence: ignore, status: ignore, stepped: ignore };
  const replica = new EpochMember(self, genesis, new ReplicatedState(new KeyValue()), {
    plugin,
    keys,
    time,
    seed,
    openRealm,
    openDisk: async () => new MemoryDisk(image),
    send: ignore,
    exportState,
    events: { ...events, sealed: resolve, failed: reject },
  });
  requireExportable(replica);
  const timeout = new HyperSyncError(codes.requestTimeout, `The state export on node "${self}" timed out.`);
  const { loadTimeoutMs } = limitsForState(replica.capacityFor(imageBytes(image)));
  const timer = setTimeout(() => reject(timeout), loadTimeoutMs);
  try {
    await replica.load();
    await replica.run();
    const { number, members } = genesis.epoch;
    const next = { ...genesis.epoch, number: number + 1, members: members.filter(({ id }) => id === self) };
    const others = members.map(({ id }) => id).filter((id) => id !== self);
    void replica.driver.seal({ nextEpoch: next.number, metadata: encodeEpoch(next) }, others);
    const { position, state } = await ended;
    return { position, entries: await sealedEntries(replica, state) };
  } finally {
    clearTimeout(timer);
    await replica.end(new HyperSyncError(codes.clusterStopped, 'The state export has finished.'));
  }
}
