// @module-tag slow
/** @file Runs a random history twice, with and without damage to the log of c, and compares the values of each key. */
import { fromUtf8 } from '@hypersync/base';
import { Prng } from '@hypersync/consensus-kit';
import { describe, expect, it } from 'vitest';
import { seedRange } from '../../../../../test/seed.ts';
import type { World } from '../../../../../test/world/world.ts';
import { NETWORKED, ready } from '../identity/cluster.ts';
import { inFleet, KEYED } from './fleet.ts';

type Damage = 'log' | 'checkpoint';

interface Write {
  readonly node: string;
  readonly key: string;
  readonly isDelete: boolean;
  /** Some pauses are long enough for the members to count each other as absent, and to collect garbage. */
  readonly pauseMs: number;
}

interface History {
  readonly connected: readonly Write[];
  readonly cutOff: readonly Write[];
  /** Whether c loses its link to b for a while as soon as it is readmitted. */
  readonly healsSlowly: boolean;
}

/** A write that c took while it was cut off, with the numbers of its records. */
type Logged = Write & { readonly first: number; readonly last: number };

const KEYS_OF_A_TYPE = 8;
const ENTRIES_IN_A_RECORD = 4;

function randomHistory(mechanism: string, prng: Prng): History {
  const types = mechanism === 'crdt' ? ['value', 'counter', 'set', 'text'] : ['value', 'other'];
  const keys = types.flatMap((type) => Array.from({ length: KEYS_OF_A_TYPE }, (_, i) => `${type}-${i}`));
  const writes = (count: number): Write[] =>
    Array.from({ length: count }, () => ({
      node: prng.pick(['a', 'b', 'c', 'c']),
      key: prng.pick(keys),
      isDelete: prng.nextInt(3) === 0,
      pauseMs: prng.nextInt(count) < 2 ? 3000 : 60,
    }));
  return { connected: writes(keys.length), cutOff: writes(3 * keys.length), healsSlowly: prng.nextInt(2) === 0 };
}

async function apply(world: World, { node: id, key, isDelete, pauseMs }: Write, serial: number) {
  const node = world.node(id);
  if (isDelete) await node.propose({ key, value: null });
  else if (key.startsWith('counter')) await node.call('counter.add', { key, amount: serial + 1 });
  else if (key.startsWith('set')) await node.call('set.add', { key, element: `${serial % 3}` });
  else if (key.startsWith('text')) await node.call('text.insert', { key, text: `${id}${serial} ` });
  else await node.propose({ key, value: `${id}${serial}` });
  await world.simulation.pass(pauseMs);
}

/** Damages a random record of c, and returns the keys that the manual allows to differ. */
function damageRecord(world: World, damage: Damage, logged: readonly Logged[], prng: Prng): string[] {
  const { directory } = world.host('c');
  world.oracle.allowDamage();
  if (damage === 'log') {
    const { records } = world.node('c').member;
    const record = 1 + prng.nextInt(records - 1);
    directory.damageLogs(records - record + 1);
    return logged.filter(({ first, last }) => first <= record && record <= last).map(({ key }) => key);
  }
  const lost: Uint8Array[] = [];
  directory.damageCheckpoints((entries) => {
    const first = prng.nextInt(Math.ceil(entries.length / ENTRIES_IN_A_RECORD)) * ENTRIES_IN_A_RECORD;
    const record = entries.slice(first, first + ENTRIES_IN_A_RECORD);
    lost.push(...record.map(([, value]) => value));
    return record;
  });
  const keepsDeletes = world.node('c').epoch.mechanism !== 'crdt';
  const isLost = ({ key, isDelete }: Write) => (isDelete && !keepsDeletes) || Buffer.concat(lost).includes(key);
  return logged.filter(isLost).map(({ key }) => key);
}

async function run(mechanism: string, seed: number, damage: Damage | null) {
  const prng = new Prng(seed);
  const { connected, cutOff, healsSlowly } = randomHistory(mechanism, prng);
  const values = new Map<string, string[]>();
  const excused: string[] = [];
  await inFleet(
    mechanism,
    async (fleet) => {
      const { world } = fleet;
      await ready(world, 'abc');
      for (const [i, write] of connected.entries()) await apply(world, write, i);
      await world.simulation.pass(2000);
      world.separate(['c']);
      const logged: Logged[] = [];
      for (const [i, write] of cutOff.entries()) {
        const first = world.node('c').member.records + 1;
        await apply(world, write, connected.length + i);
        if (write.node === 'c') logged.push({ ...write, first, last: world.node('c').member.records });
      }

      if (damage !== null) excused.push(...damageRecord(world, damage, logged, prng));
      world.kill('c');
      world.heal();
      await world.restart('c');
      await world.waitFor(() => world.node('b').epoch.number === (damage === null ? 1 : 2), 15_000, 'c is out');
      if (healsSlowly) {
        world.cut('b', 'c');
        await world.simulation.pass(12_000);
        world.heal();
      }
      await ready(world, 'abc');
      await fleet.expectConverged('abc');
      // Siblings and concurrent insertions are ordered by writer, so only the sorted words are compared.
      for (const entry of (await world.node('a').entries()).entries)
        values.set(entry.key, entry.values.flatMap((value) => fromUtf8(value).match(/\w+/g) ?? []).sort());
    },
    NETWORKED,
  );
  return { values, excused };
}

describe.for(KEYED)('a random history under %s', (mechanism) => {
  it.for(seedRange(1))(
    'ends the same after damage, except for the keys of the damaged record (seed %i)',
    async (seed) => {
      const intact = await run(mechanism, seed, null);
      for (const damage of ['log', 'checkpoint'] as const) {
        const { values, excused } = await run(mechanism, seed, damage);
        const comparable = (all: typeof values) =>
          Object.fromEntries([...all].filter(([key]) => !excused.includes(key)));
        expect.soft(comparable(values), `damage to the ${damage}`).toEqual(comparable(intact.values));
      }
    },
  );
});
