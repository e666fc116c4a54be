import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { LIMITS, toHex } from '@hypersync/base';
import type { Inheritance, KeyedValues, MechanismPlugin, Op, ReadLevel } from '@hypersync/interface';
import crdt, { decodeValue, encodeMutation } from '@hypersync/mechanism-crdt';
import gossip from '@hypersync/mechanism-gossip';
import merkleTree from '@hypersync/mechanism-merkle-tree';
import quorum from '@hypersync/mechanism-quorum';
import vectorClock from '@hypersync/mechanism-vector-clock';
import { Cluster } from '@hypersync/testkit/log-cluster';
import { IS_LONG } from '../strict.ts';

const PLUGINS = [quorum, vectorClock, crdt, gossip, merkleTree] as readonly MechanismPlugin[];
/** The mechanisms that keep several values per key. */
const KEEPS_SIBLINGS: readonly string[] = ['vector-clock', 'gossip'];
const BEFORE = ['n1', 'n2', 'n3'];
/** The members of the next epoch: one continuing member and two new ones. */
const AFTER = ['m0', 'm9', 'n2'];

/** Returns the mechanism's operation for setting `key` to `value`. */
function write({ descriptor: { id } }: MechanismPlugin, key: string, value: Uint8Array): Op {
  if (id === 'quorum') return { kind: 'write', key, value };
  if (id === 'vector-clock') return { kind: 'put', key, value, context: null };
  if (id === 'merkle-tree') return { kind: 'put', key, value };
  if (id === 'gossip') return { kind: 'publish', value };
  return { kind: 'mutate', key, value: encodeMutation({ type: 'lww-register', action: 'set', value }) };
}

function levelOf({ descriptor }: MechanismPlugin): ReadLevel {
  return descriptor.reads[0]!;
}

/** Reads a key at a member and returns the values in hex. */
function read(plugin: MechanismPlugin, cluster: Cluster<never>, id: string, key: string): readonly string[] {
  const ticket = cluster.read(id, key, levelOf(plugin));
  const answer = (): unknown => cluster.site(id).outcomes.get(ticket);
  cluster.until(() => answer() !== undefined);
  const outcome = cluster.site(id).outcomes.get(ticket)!;
  if (outcome.kind !== 'values')
    throw new Error(`The read of key "${key}" returned no values: ${JSON.stringify(outcome)}`);
  if (plugin !== crdt) return outcome.values.map(toHex);
  return outcome.values.map((bytes) => {
    const value = decodeValue(bytes);
    return value?.type === 'lww-register' && value.value !== null
      ? toHex(value.value)
      : `not a register: ${toHex(bytes)}`;
  });
}

function seal(cluster: Cluster<never>, nextEpoch: number): readonly Uint8Array[] {
  const sites = [...cluster.sites.values()];
  cluster.stop(sites[0]!.id, nextEpoch);
  cluster.until(() => sites.every(({ sealed }) => sealed !== null));
  return sites.map(({ sealed }) => sealed!.state);
}

function begin(plugin: MechanismPlugin, inheritance: Inheritance): Cluster<never> {
  return new Cluster<never>(plugin as MechanismPlugin<never>, AFTER, { epoch: 2, inheritance });
}

const hex = (entries: readonly KeyedValues[]) => entries.map(({ key, values }) => [key, values.map(toHex)] as const);

/** Returns what a mechanism should read back after importing these entries. */
function kept({ descriptor }: MechanismPlugin, entries: readonly KeyedValues[]) {
  return hex(entries).map(([key, values]) => {
    return [key, KEEPS_SIBLINGS.includes(descriptor.id) ? values : values.slice(-1)] as const;
  });
}

const writes = fc.array(
  fc.record({
    at: fc.constantFrom(...BEFORE),
    key: fc.constantFrom('value', 'k', 'ключ', 'n1', 'x'.repeat(240)),
    value: fc.uint8Array({ maxLength: 6 }),
    /** If true, the next write happens before this one has been replicated. */
    alone: fc.boolean(),
  }),
  { minLength: 1, maxLength: 8 },
);

/** Runs an epoch with these writes, seals it, and returns each member's final state. */
function epochWith(plugin: MechanismPlugin, drawn: typeof writes extends fc.Arbitrary<infer T> ? T : never) {
  const cluster = new Cluster<never>(plugin as MechanismPlugin<never>, BEFORE);
  for (const { at, key, value, alone } of drawn) {
    cluster.propose(at, write(plugin, key, value) as never);
    if (!alone) cluster.run(50_000);
  }
  cluster.run(500_000);
  return seal(cluster, 2);
}

describe.each(PLUGINS.map((plugin) => [plugin.descriptor.id, plugin] as const))('state transfer with %s', (_, from) => {
  it('transfers its values to every mechanism, with different members', async () => {
    await fc.assert(
      fc.property(writes, (drawn) => {
        const states = epochWith(from, drawn);
        expect(new Set(states.map(toHex)).size).toBe(1);
        const entries = from.heritage!.entries(states[0]!)!;
        expect(entries.map(({ key }) => key)).toEqual(entries.map(({ key }) => key).toSorted());
        for (const to of PLUGINS) {
          const own = to === from;
          const expected = own ? hex(entries) : kept(to, entries);
          const next = begin(to, own ? { kind: 'own', state: states[0]! } : { kind: 'keyed', entries });
          for (const id of AFTER) expect(expected.map(([key]) => [key, read(to, next, id, key)])).toEqual(expected);
          if (to.descriptor.guarantee === 'convergent') {
            const positions = AFTER.map((id) => JSON.stringify(next.site(id).mechanism.status().position));
            expect(new Set(positions).size).toBe(1);
          }
          next.run(1_000_000);
          expect([...next.sites.values()].flatMap(({ decisions }) => decisions)).toEqual([]);
          const [again] = seal(next, 3);
          expect(hex(to.heritage!.entries(again!)!)).toEqual(expected);
        }
      }),
      { numRuns: IS_LONG ? 15 : 4 },
    );
  });

  it('overwrites imported values with its first writes, also across crashes', () => {
    const old = Uint8Array.of(1);
    const entries = ['a', 'value'].map((key) => ({ key, values: [old, old] }));
    const next = begin(from, { kind: 'keyed', entries });
    const values = ['07', '08'].map((text) => Uint8Array.of(Number(text)));
    for (const value of values) {
      next.propose('m9', write(from, 'value', value) as never);
      next.run(100_000);
    }
    for (const id of AFTER) {
      next.crash(id);
      next.start(id);
    }
    for (const id of AFTER) {
      expect(read(from, next, id, 'value')).toEqual(from === gossip ? ['07', '08'] : ['08']);
      expect(read(from, next, id, 'a')).toEqual(KEEPS_SIBLINGS.includes(from.descriptor.id) ? ['01', '01'] : ['01']);
    }
  });

  it("rejects another mechanism's state and malformed state", async () => {
    const { entries, image } = from.heritage!;
    const init = { self: 'm0', members: [{ id: 'm0', weight: 1 }], epoch: 2, seed: 1, now: 0, config: {}, applied: 0 };
    const isRefused = (state: Uint8Array): boolean =>
      entries(state) === null && image({ kind: 'own', state }, init) === null;
    const drawn = [{ at: 'n1', key: 'value', value: Uint8Array.of(1, 2, 3), alone: false }];
    const [state] = epochWith(from, drawn);
    expect(isRefused(state!)).toBe(false);
    for (const other of PLUGINS) if (other !== from) expect(isRefused(epochWith(other, drawn)[0]!)).toBe(true);
    for (let length = 0; length < state!.length; length++) expect(isRefused(state!.subarray(0, length))).toBe(true);
    expect(isRefused(Uint8Array.of(...state!, 0))).toBe(true);
    const damaged = fc.tuple(fc.nat(state!.length - 1), fc.nat(255)).map(([at, byte]) => state!.with(at, byte));
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 200 }), damaged), (bytes) => {
        const image = isRefused(bytes) ? null : from.heritage!.image({ kind: 'own', state: bytes }, init)!;
        if (image !== null) from.create(init, image); // Any state that is accepted must be usable.
      }),
      { numRuns: IS_LONG ? 500 : 150 },
    );
  });

  it('seals without a lost member, even if that member keeps writing', async () => {
    const others = ['n1', 'n2', 'n3'];
    const step = fc.record({
      at: fc.constantFrom('n1', 'n2', 'n4', 'n4'),
      /** The members that receive messages from the lost member during this step. */
      hears: fc.subarray(others),
      micros: fc.integer({ min: 1, max: 60_000 }),
    });
    const steps = fc.array(step, { minLength: 1, maxLength: 12 });
    await fc.assert(
      fc.property(steps, steps, fc.boolean(), (before, after, hadBegun) => {
        const cluster = new Cluster<never>(from as MechanismPlugin<never>, [...others, 'n4']);
        let next = 0;
        const live = ({ at, hears, micros }: typeof before extends (infer S)[] ? S : never): void => {
          cluster.passes = ({ from: sender, to }) => sender !== 'n4' || hears.includes(to);
          cluster.propose(at, write(from, `k${next % 3}`, Uint8Array.of(next++)) as never);
          cluster.run(micros);
        };
        for (const one of before) live(one);
        if (hadBegun) cluster.stop('n2', 2);
        cluster.run(1_000);
        cluster.stop('n1', 2, ['n4']);
        for (const one of after) live(one);
        cluster.until(() => others.every((id) => cluster.site(id).sealed !== null));
        const states = others.map((id) => toHex(cluster.site(id).sealed!.state));
        // Register replicas may differ in writes that were never acknowledged.
        if (from !== quorum) expect(new Set(states).size).toBe(1);
      }),
      { numRuns: IS_LONG ? 60 : 15 },
    );
  });

  it('rejects duplicate keys and oversized keys or values', () => {
    const init = { self: 'm0', members: [{ id: 'm0', weight: 1 }], epoch: 2, seed: 1, now: 0, config: {}, applied: 0 };
    const image = (...entries: KeyedValues[]) => from.heritage!.image({ kind: 'keyed', entries }, init);
    const values = [new Uint8Array(LIMITS.proposalBytes)];
    expect(image({ key: 'k'.repeat(240), values })).not.toBeNull();
    for (const key of ['k'.repeat(241), '\ud800']) expect(image({ key, values })).toBeNull();
    expect(image({ key: 'k', values }, { key: 'k', values })).toBeNull();
    expect(image({ key: 'k', values: [new Uint8Array(LIMITS.proposalBytes + 1)] })).toBeNull();
  });
});
