import assert from 'node:assert/strict';
import { TENANTS } from '../identities.ts';
import type { Feature, Life } from '../life.ts';
import { PROTOCOLS } from '../protocols.ts';
import { forAll } from '../wait.ts';

/** Every acknowledged write and delete shows on every member, over every protocol. */
export function keys(life: Life): Feature {
  const random = life.workloadRandom;
  let stored = new Map<string, string>();
  /** The keys of requests that are in progress or have failed. Each may or may not exist. */
  const uncertain = new Set<string>();
  let count = 0;

  return {
    name: 'keys',
    async use() {
      const { client, prefix } = random.pick(TENANTS);
      const key = `${prefix}keys/${++count}`;
      const value = `value ${random.nextU32()}`;
      const store = life.anyStore(client);
      uncertain.add(key);
      await (random.chance(1, 2) ? store.put(key, value) : store.putInTransaction(key, value));
      uncertain.delete(key);
      stored.set(key, value);
      if (random.chance(2, 3)) return;

      const deleted = random.pick([...stored.keys()].filter((one) => one.startsWith(prefix)));
      stored.delete(deleted);
      uncertain.add(deleted);
      await life.anyStore(client).delete(deleted);
      uncertain.delete(deleted);
    },
    async check() {
      await forAll(life.cluster.members, (member) =>
        forAll(PROTOCOLS, async (protocol) => {
          const { client, prefix } = random.pick(TENANTS);
          const found = await member.store(protocol, client).list(`${prefix}keys/`);
          for (const key of uncertain) found.delete(key);
          const expected = new Map([...stored].filter(([key]) => key.startsWith(prefix)));
          assert.deepEqual({ at: member.id, protocol, keys: found }, { at: member.id, protocol, keys: expected });
        }),
      );
    },
    remember() {
      const saved = new Map(stored);
      return () => {
        stored = new Map(saved);
      };
    },
  };
}
