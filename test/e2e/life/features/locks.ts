import assert from 'node:assert/strict';
import { op, type Lock, type LockOptions } from '@hypersync/client';
import { ACME } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { forAll, until } from '../wait.ts';

const CONTENDED = `${ACME.prefix}locks/contended`;
const HELD = `${ACME.prefix}locks/held`;
/** A contender that an event has cut off blocks the others for this long. */
const CONTENDED_TTL_SECONDS = 20;
/** Longer than any outage. */
const HELD_TTL_SECONDS = 600;

/** A lock has one holder, each holder has a greater fencing token, and a lock is held through an event. */
export function locks(life: Life): Feature {
  const client = () => life.cluster.client(ACME.client);
  const revokeStopped = (lease: number) => client().leases.revoke(lease, { holderStopped: true });
  const holders = new Set<Lock>();
  const highestTokens = new Map<string, number>();
  let held: Lock | null = null;

  async function acquire(name: string, ttlSeconds: number, onDelay?: LockOptions['onDelay']): Promise<Lock> {
    const lock = await client().lock(name, { ttlSeconds, onDelay });
    const highest = highestTokens.get(name) ?? 0;
    assert.ok(lock.fencingToken > highest, `${name} has the token ${lock.fencingToken} after ${highest}.`);
    highestTokens.set(name, lock.fencingToken);
    return lock;
  }

  async function writeUnder(lock: Lock): Promise<boolean> {
    const write = op.put(`${ACME.prefix}locks/guarded`, lock.fencingToken);
    return (await client().kv.txn().if(lock.isHeld).success(write).commit()).succeeded;
  }

  async function contend(): Promise<void> {
    const lock = await acquire(CONTENDED, CONTENDED_TTL_SECONDS);
    try {
      const rivals = [...holders].filter(({ signal }) => !signal.aborted);
      assert.equal(rivals.length, 0, `${CONTENDED} has two holders.`);
      holders.add(lock);
      assert.ok((await writeUnder(lock)) || lock.signal.aborted, `${CONTENDED} was lost without notice.`);
    } finally {
      holders.delete(lock);
      await lock.release();
    }
  }

  return {
    name: 'locks',
    async start() {
      // The holder has exited, and its successor does not wait for the TTL.
      if (held !== null) await revokeStopped(held.lease.id);
      // The claim has another lease after a restore of an earlier holder.
      const revocations: Promise<unknown>[] = [];
      held = await acquire(HELD, HELD_TTL_SECONDS, (_, lease) => revocations.push(revokeStopped(lease)));
      await Promise.all(revocations);
    },
    async use() {
      await forAll(life.workloadRandom.chance(1, 4) ? [1, 2] : [1], contend);
    },
    async check() {
      const before = held!;
      assert.ok(!before.signal.aborted && (await writeUnder(before)), `${HELD} was lost.`);
      const next = acquire(HELD, HELD_TTL_SECONDS).then((lock) => {
        assert.ok(before.signal.aborted, `${HELD} has two holders.`);
        held = lock;
      });
      const handOver = async (): Promise<void> => {
        await until('a rival waits', async () => (await client().kv.count({ prefix: `${HELD}/` })).count === 2);
        await before.release();
      };
      await Promise.all([next, handOver()]);
      assert.equal(await writeUnder(before), false, `A former holder of ${HELD} could write.`);
    },
  };
}
