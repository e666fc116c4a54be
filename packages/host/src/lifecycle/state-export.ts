import { codes, HyperSyncError } from '@hypersync/base';
import type { DurableImage, KeyedValues, Sealed } from '@hypersync/interface';
import { encodeEpoch, type Beginning } from '../epoch/epoch.ts';
import { EpochMember, type MemberParts } from '../epoch/epoch-member.ts';
import { KeyValue } from '../state/key-value.ts';
import { ReplicatedState } from '../state/replicated-state.ts';
import { MemoryDisk } from '../storage/memory-disk.ts';
import { entriesOf } from './state-transfer.ts';

const PATIENCE_MS = 10_000;

/** A member's key-value state and the position that it reflects. */
export interface Holdings extends Pick<Sealed, 'position'> {
  readonly entries: readonly KeyedValues[];
}

const exportsInFlight = new WeakMap<EpochMember, Promise<Holdings>>();

/**
 * Exports the durable state of a member of a causally or eventually consistent mechanism. Concurrent callers share one
 * export.
 *
 * @throws HS-2009 to HS-2011 if the plugin fails.
 * @throws HS-2017 on timeout.
 */
export async function exportState(member: EpochMember): Promise<Holdings> {
  const { self, beginning, disk, deps } = member;
  const pending = exportsInFlight.get(member) ?? holdingsOf(self, beginning, disk.image(), deps);
  exportsInFlight.set(member, pending);
  try {
    return await pending;
  } finally {
    exportsInFlight.delete(member);
  }
}

/**
 * These mechanisms reveal their state only when an epoch ends. So a throwaway replica starts from a copy of the
 * member's disk, treats all other members as lost and ends the epoch alone. The real epoch is not affected.
 */
async function holdingsOf(
  self: string,
  beginning: Beginning,
  image: DurableImage,
  { plugin, keys, time, seed, openRealm }: Pick<MemberParts, 'plugin' | 'keys' | 'time' | 'seed' | 'openRealm'>,
): Promise<Holdings> {
  const { promise: ended, resolve, reject } = Promise.withResolvers<Sealed>();
  // Avoid an unhandled rejection before the promise is awaited below.
  ended.catch(() => {});
  const nothing = (): void => {};
  const events = { decided: nothing, membership: nothing, evidence: nothing, status: nothing, stepped: nothing };
  const twin = new EpochMember(self, beginning, new ReplicatedState(new KeyValue()), {
    plugin,
    keys,
    time,
    seed,
    openRealm,
    openDisk: async () => new MemoryDisk(image),
    send: nothing,
    events: { ...events, sealed: resolve, failed: reject },
  });
  const late = new HyperSyncError(codes.requestTimeout, `The state export on node "${self}" timed out.`);
  const timer = setTimeout(() => reject(late), PATIENCE_MS);
  try {
    await twin.load();
    await twin.run();
    const { number, members } = beginning.epoch;
    const next = { ...beginning.epoch, number: number + 1, members: members.filter(({ id }) => id === self) };
    const others = members.map(({ id }) => id).filter((id) => id !== self);
    void twin.driver.seal({ nextEpoch: next.number, metadata: encodeEpoch(next) }, others);
    const { position, state } = await ended;
    return { position, entries: await entriesOf(twin, state) };
  } finally {
    clearTimeout(timer);
    await twin.end(new HyperSyncError(codes.clusterStopped, 'The state export has finished.'));
  }
}
