import { codes, HyperSyncError } from '@hypersync/base';
import {
  NO_SESSION_ID,
  type DurableImage,
  type Position,
  type ScanRequest,
  type Sealed,
  type StateEntry,
} from '@hypersync/interface';
import { limitsForState } from '@hypersync/sandbox';
import { KeyValue, ReplicatedState } from '@hypersync/state';
import { MemoryDisk } from '@hypersync/storage';
import { outcomeOf } from '../driver/outcome-listener.ts';
import { encodeEpoch, type Genesis } from '../epoch/epoch.ts';
import { EpochMember, type ExportedState, type MemberDeps } from '../member/epoch-member.ts';
import { asPlainEntries, cannotRead, sealedEntries } from '../epoch-kinds/entries.ts';
import { commitsLocally } from '../epoch-kinds/kind-of.ts';
import { exportsState } from '../plugins/requests.ts';
import { imageBytes } from '../plugins/state-capacity.ts';

/**
 * Exports the durable state of a member of a mechanism that holds its own.
 *
 * @throws HS-2009 to HS-2011 if the plugin fails.
 * @throws HS-2017 on timeout.
 * @throws HS-2019 if the mechanism cannot end an epoch.
 */
export async function exportState({ self, genesis, disk, deps }: EpochMember): Promise<ExportedState> {
  return withReplica({ self, genesis, image: disk.image(), deps }, sealAlone);
}

/**
 * Checks that the state of a member can be exported.
 *
 * @throws HS-2019 if the mechanism holds its own state and never reveals all of it.
 */
export function requireExportable({ kind, descriptor: { id, capabilities } }: EpochMember): void {
  if (kind.hasLog || capabilities.stop !== 'none') return;
  throw new HyperSyncError(
    codes.unsupportedOperation,
    `Mechanism "${id}" cannot list its keys, because it does not support ending an epoch.`,
    { hint: 'Read each key by its name, or ask your vendor for a build of the mechanism that can end an epoch.' },
  );
}

/**
 * Returns the genesis with `self` as its only member. A register mechanism needs a quorum to end an epoch, and the
 * replica has no peers.
 */
function alone(self: string, genesis: Genesis): Genesis {
  const { members, config } = genesis.epoch;
  const epoch = {
    ...genesis.epoch,
    members: members.filter(({ id }) => id === self),
    config: { ...config, faultyStores: 0 },
  };
  return { ...genesis, epoch };
}

type ReplicaDeps = Pick<MemberDeps, 'plugin' | 'keys' | 'plan' | 'time' | 'seed' | 'openRealm'>;

/** A member's data, from which a replica can start. */
interface Stored {
  readonly self: string;
  readonly genesis: Genesis;
  readonly image: DurableImage;
  readonly deps: ReplicaDeps;
}

/**
 * Reads a stored state without the member's running mechanism, and with its types if the plugin can export them.
 *
 * @throws The errors of `exportState`, and HS-2020 if the member has not fetched the state yet.
 */
export function scanStored(
  stored: Stored,
  form: ScanRequest['form'],
): Promise<{ readonly position: Position; readonly entries: readonly StateEntry[] }> {
  return withReplica(stored, async (replica, sealed) => {
    if (!exportsState(stored.deps.plugin)) {
      const { position, entries } = await sealAlone(replica, sealed);
      return { position, entries: asPlainEntries(entries) };
    }
    const { reads } = replica.descriptor;
    const level = reads.includes('eventual') ? 'eventual' : reads[0]!;
    const all = { from: '', to: null, limit: Number.MAX_SAFE_INTEGER, maxBytes: Number.MAX_SAFE_INTEGER };
    const request = { type: 'scan', ...all, form, level } as const;
    const outcome = await outcomeOf((listener) =>
      replica.driver.request(listener, { request, session: NO_SESSION_ID, sequence: 0 }),
    );
    if (outcome.kind !== 'result' || outcome.result.type !== 'scan' || outcome.result.more)
      throw replica.driver.ended ?? cannotRead(stored.self);
    return { position: outcome.position, entries: outcome.result.entries };
  });
}

/**
 * Reads the state by sealing the replica's epoch, because some mechanisms reveal their state only then. The replica
 * treats all other members as lost.
 */
async function sealAlone(replica: EpochMember, sealed: Promise<Sealed>): Promise<ExportedState> {
  requireExportable(replica);
  const { epoch } = replica.genesis;
  const next = { ...epoch, number: epoch.number + 1, members: epoch.members.filter(({ id }) => id === replica.self) };
  void replica.driver.seal({ nextEpoch: next.number, metadata: encodeEpoch(next) }, replica.peers);
  const { position, state } = await sealed;
  return { position, entries: await sealedEntries(replica, state) };
}

/** Runs a throwaway replica without peers, on a copy of a member's disk. The real epoch is not affected. */
async function withReplica<T>(
  { self, genesis, image, deps: { plugin, keys, plan, time, seed, openRealm } }: Stored,
  work: (replica: EpochMember, sealed: Promise<Sealed>) => Promise<T>,
): Promise<T> {
  const { promise: sealed, resolve } = Promise.withResolvers<Sealed>();
  const { promise: failed, reject } = Promise.withResolvers<never>();
  // The race below reports the failure. This handler only keeps an earlier failure from counting as unhandled.
  failed.catch(() => {});
  const ignore = (): void => {};
  const events = { decided: ignore, membership: ignore, evidence: ignore, status: ignore, stepped: ignore };
  const start = commitsLocally(plugin.descriptor) ? genesis : alone(self, genesis);
  const replica = new EpochMember(self, start, new ReplicatedState(new KeyValue()), {
    plugin,
    keys,
    plan,
    time,
    seed,
    openRealm,
    openDisk: async () => new MemoryDisk(image),
    send: ignore,
    exportState,
    events: { ...events, sealed: resolve, failed: reject },
  });
  const timeout = new HyperSyncError(codes.requestTimeout, `The state export on node "${self}" timed out.`);
  const { loadTimeoutMs } = limitsForState(replica.capacityFor(imageBytes(image)), plan.limit);
  const timer = setTimeout(() => reject(timeout), loadTimeoutMs);
  try {
    await replica.load();
    await replica.run();
    return await Promise.race([work(replica, sealed), failed]);
  } finally {
    clearTimeout(timer);
    await replica.end(new HyperSyncError(codes.clusterStopped, 'The state export has finished.'));
  }
}
