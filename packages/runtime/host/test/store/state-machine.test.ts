// @module-tag slow
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HyperSyncError, seededRandom, toUtf8 } from '@hypersync/base';
import { describe, expect, it, onTestFinished } from 'vitest';
import { encodeWrite, OLDEST_SERVED_VERSION } from '@hypersync/kv-model';
import { Application, KeyValue, ReplicatedState, UNCHANGED } from '@hypersync/state';
import { EventStream } from '../../src/primitives/event-stream.ts';
import { SessionPool } from '@hypersync/network';
import { DedupTable, UNTRACKED } from '../../../state/src/machine/dedup-table.ts';
import { CHANGED } from '../../../state/src/machine/key-value.ts';
import { fixtureHost, SEQUENCER } from '../fixture-host.ts';
import { sequencerSource } from '../sequencer.ts';
import { singleNode } from '../single-node.ts';
import { CommandLog } from '../../../../../test/world/command-log.ts';

const words = (values: readonly Uint8Array[]): string[] => values.map((value) => new TextDecoder().decode(value));

const put = (key: string, value: string): Uint8Array => encodeWrite({ key, value: toUtf8(value) });
const at = (index: number, value: Uint8Array, session = 0, sequence = 0) =>
  [index, { session, sequence, value }] as const;

function filled(count: number): { state: ReplicatedState; machine: KeyValue } {
  const machine = new KeyValue();
  const state = new ReplicatedState(machine);
  for (let i = 1; i <= count; i++)
    state.apply(...at(i, i % 2 === 0 ? toUtf8(`v${i}`) : put(`k${i % 10}`, `v${i}`), 1, i));
  return { state, machine };
}

describe('the replicated state', () => {
  it('is the same after a snapshot, and equal states have equal snapshots', () => {
    const { state } = filled(1000);
    const machine = new KeyValue();
    const copy = new ReplicatedState(machine);
    copy.restore(1000, state.snapshot());
    expect(copy.applied).toBe(1000);
    expect(words(machine.read('k9'))).toEqual(['v999']);
    expect(copy.snapshot()).toEqual(state.snapshot());
  });

  it('rejects a malformed snapshot and keeps its state', () => {
    const { state, machine } = filled(4);
    expect(() => state.restore(9, Uint8Array.of(200, 1, 2))).toThrow(RangeError);
    expect(state.applied).toBe(4);
    expect(words(machine.read('k3'))).toEqual(['v3']);
  });

  it('accepts only the next decision', () => {
    const { state } = filled(4);
    expect(() => state.apply(...at(4, toUtf8('again')))).toThrow(RangeError);
    expect(() => state.apply(...at(6, toUtf8('gap')))).toThrow(RangeError);
  });

  it('deduplicates a retry in the next epoch and returns the original result', () => {
    const machine = new KeyValue();
    const state = new ReplicatedState(machine);
    const claim = encodeWrite({ key: 'lock', expected: null, value: toUtf8('mine') });
    state.apply(...at(1, claim, 7, 1));
    expect(state.answer(7, 1)).toEqual(CHANGED);
    const next = new ReplicatedState(machine);
    next.enter(2);
    next.restore(0, state.snapshot());
    next.apply(...at(1, claim, 7, 1));
    expect(next.answer(7, 1)).toEqual(CHANGED);
    next.apply(...at(2, claim, 7, 2));
    expect(next.answer(7, 2)).toEqual(UNCHANGED);
  });

  it('deduplicates a retry after any number of writes by another session, and after a snapshot', () => {
    const machine = new KeyValue();
    const state = new ReplicatedState(machine);
    state.apply(...at(1, put('color', 'blue'), 7, 1));
    for (let i = 2; i <= 100_000; i++) state.apply(...at(i, put('color', 'red'), 1000 + (i % 1000), i));
    const copy = new ReplicatedState(new KeyValue());
    copy.restore(100_000, state.snapshot());
    for (const one of [state, copy]) {
      one.apply(...at(100_001, put('color', 'blue'), 7, 1));
      expect(words((one.machine as KeyValue).read('color'))).toEqual(['red']);
    }
    expect(copy.snapshot()).toEqual(state.snapshot());
  });

  it("accepts a session's operations in any order, except those older than its window", () => {
    const { state, machine } = filled(0);
    for (const [i, sequence] of [3, 1, 2].entries()) state.apply(...at(i + 1, put('k', `v${sequence}`), 7, sequence));
    expect(words(machine.read('k'))).toEqual(['v2']);
    for (let i = 4; i <= 20; i++) state.apply(...at(i, put('k', `v${i}`), 7, i));
    state.apply(...at(21, put('k', 'late'), 7, 2));
    expect(words(machine.read('k'))).toEqual(['v20']);
  });

  it('evicts the least recently used session, identically on every member', () => {
    const { state, machine } = filled(0);
    for (let i = 1; i <= 70_000; i++) state.apply(...at(i, put('k', 'first'), i, 1));
    const copy = new ReplicatedState(new KeyValue());
    copy.restore(70_000, state.snapshot());
    for (const one of [state, copy]) {
      one.apply(...at(70_001, put('k', 'again'), 70_000, 1));
      expect(words((one.machine as KeyValue).read('k'))).toEqual(['first']);
      one.apply(...at(70_002, put('k', 'again'), 1, 1));
    }
    expect(words(machine.read('k'))).toEqual(['again']);
    expect(copy.snapshot()).toEqual(state.snapshot());
  });
});

describe('the built-in state machine', () => {
  it('keeps every key however old, and a bounded number of values', () => {
    const machine = new KeyValue();
    machine.apply(put('old', 'x'));
    for (let i = 2; i < 3000; i++) machine.apply(toUtf8(String(i)));
    expect(words(machine.read('old'))).toEqual(['x']);
    expect(machine.recent.length).toBeLessThanOrEqual(512);
    expect(words(machine.recent.slice(-1))).toEqual(['2999']);
  });

  it('supports conditional writes and deletes', () => {
    const machine = new KeyValue();
    const compare = (expected: string | null, value: string) =>
      machine.apply(
        encodeWrite({
          key: 'k',
          expected: expected === null ? null : toUtf8(expected),
          value: toUtf8(value),
        }),
      );
    expect([compare('a', 'b'), compare(null, 'a'), compare(null, 'b'), compare('a', 'b')]).toEqual([
      UNCHANGED,
      CHANGED,
      UNCHANGED,
      CHANGED,
    ]);
    expect(words(machine.read('k'))).toEqual(['b']);
    machine.apply(encodeWrite({ key: 'k', value: null }));
    expect(machine.read('k')).toEqual([]);
  });

  it('exports and imports key-value entries', () => {
    const { machine } = filled(20);
    const other = new KeyValue();
    other.load(machine.entries());
    expect(other.entries()).toEqual(machine.entries());
    other.load([{ key: 'k', values: [toUtf8('older'), toUtf8('newer')] }]);
    expect(words(other.read('k'))).toEqual(['newer']);
  });
});

describe('an inline snapshot that the mechanism installs', () => {
  const source = new ReplicatedState(new Application(new CommandLog()));
  source.enter(1, true, OLDEST_SERVED_VERSION);
  for (let i = 1; i <= 10; i++) source.apply(...at(i, toUtf8(`v${i}`)));
  const snapshot = `Uint8Array.of(${source.snapshot().join()})`;
  const start = async (install: string) => {
    const plugin = sequencerSource((text) =>
      text.replace(
        "case 'propose':",
        `case 'propose': if (input.op.value.at(-1) === 94) { out.install = ${install}; this.index = 10;
          return void out.resolve.push({ ticket: input.ticket, outcome: { kind: 'committed', position: this.position() } }); }`,
      ),
    );
    const dataDir = mkdtempSync(join(tmpdir(), 'hypersync-install-'));
    const host = await fixtureHost([{ ...SEQUENCER, source: plugin }]);
    const signingKey = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
    const created = await singleNode(host, dataDir, {
      mechanism: 'sequencer',
      clusterFile: null,
      signingKey,
      featureVersion: OLDEST_SERVED_VERSION,
    });
    const [machine, failures] = [new CommandLog(), [] as string[]];
    created.registerStateMachine(machine);
    const node = await created.start();
    node.onLifecycle((event) => {
      if (event.type === 'node-failed') failures.push(event.error.code);
    });
    onTestFinished(() => node.stop({ drainMs: 0 }).then(() => rmSync(dataDir, { recursive: true })));
    return { node, machine, failures };
  };

  it('replaces the state, and later decisions follow it', async () => {
    const { node, machine } = await start(`{ index: 10, state: ${snapshot} }`);
    await node.propose('^').catch((error: unknown) => expect(error).toMatchObject({ code: 'HS-2058' }));
    await node.propose('next');
    expect([node.member.state.applied, ...machine.commands.slice(-2)]).toEqual([11, 'v10', 'next']);
  });

  it.each([
    ['is older than the state', `{ index: 1, state: ${snapshot} }`],
    ['is malformed', '{ index: 10, state: Uint8Array.of(1) }'],
  ])('one that %s stops the mechanism', async (_, install) => {
    const { node, machine, failures } = await start(install);
    await node.propose('first');
    await expect(node.propose('^', { timeoutMs: 200 })).rejects.toThrow();
    expect([failures[0], machine.commands]).toEqual(['HS-2009', ['first']]);
  });
});

describe('events', () => {
  it('a slow subscriber learns how many events it lost, and others lose none', async () => {
    const stream = new EventStream<number>(10);
    const [slow, fast] = [stream.subscribe(), stream.subscribe()];
    const taken: unknown[] = [];
    for (let i = 0; i < 12; i++) {
      stream.push(i);
      taken.push((await fast.next()).value);
    }
    expect(taken).toEqual(Array.from({ length: 12 }, (_, i) => i));
    stream.close();
    const rest: unknown[] = [];
    for await (const event of slow) rest.push(event);
    expect(rest).toEqual([{ type: 'lagged', lost: 5 }, 5, 6, 7, 8, 9, 10, 11]);
  });

  it('wakes a reader that waits, and ends it when the stream ends', async () => {
    const stream = new EventStream<number>(10);
    const reader = stream.subscribe();
    const [first, second] = [reader.next(), reader.next()];
    stream.push(1);
    stream.close();
    expect([await first, await second]).toEqual([
      { done: false, value: 1 },
      { done: true, value: undefined },
    ]);
  });
});

describe('sessions', () => {
  it('have one proposal in flight, increase their sequence numbers, and are reused only after an answer', async () => {
    const pool = new SessionPool(seededRandom(1));
    const used: string[] = [];
    const names: number[] = [];
    const numbered = (session: number): number => {
      if (!names.includes(session)) names.push(session);
      return names.indexOf(session) + 1;
    };
    const note = (wait: Promise<void>) =>
      pool.use(async (session, sequence) => {
        used.push(`${numbered(session)}.${sequence}`);
        await wait;
      });
    let release: () => void = () => {};
    const slow = note(new Promise((resolve) => (release = resolve)));
    await note(Promise.resolve());
    await note(Promise.resolve());
    release();
    await slow;
    const failed = pool.use(async (session, sequence) => {
      used.push(`${numbered(session)}.${sequence}`);
      throw new Error('no answer');
    });
    await expect(failed).rejects.toThrow('no answer');
    const rejected = pool.use(async (session, sequence) => {
      used.push(`${numbered(session)}.${sequence}`);
      throw new HyperSyncError('HS-2018', 'rejected');
    });
    await expect(rejected).rejects.toThrow('rejected');
    await note(Promise.resolve());
    expect(used).toEqual(['1.1', '2.1', '2.2', '1.2', '2.3', '2.4']);
  });
});

it('a command at which the state machine throws does not count as applied', () => {
  const machine = new KeyValue();
  machine.apply = () => {
    throw new Error('no');
  };
  const state = new ReplicatedState(machine);
  const decision = { session: 0, sequence: 0, value: put('k', 'v') };
  expect(() => state.apply(1, decision)).toThrow('no');
  expect(state.applied).toBe(0);
  expect(() => state.apply(2, decision)).toThrow('expected decision 1 but got 2');
});

it('does not call a result lost if the mechanism delivers only the sessions of packed entries', () => {
  const table = new DedupTable(undefined, 3);
  table.record(0, 0, null);
  table.record(7, 1, null);
  expect(table.indexOf(8, 1)).toBe(UNTRACKED);
});
