import { setImmediate as endOfTurn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { MemoryPool, type Claim, type PoolOptions } from '../../src/memory/pool.ts';

const LIMIT = 100;

/** The first letter of a claim's name is its client. */
function setUp(options: Partial<PoolOptions> = {}) {
  const pool = new MemoryPool({ limit: LIMIT, clientLimit: LIMIT, slack: 0, ...options });
  const events: string[] = [];
  const reserve = (name: string, bytes: number, claim = pool.open(name[0]!)): Claim => {
    void Promise.resolve(pool.reserve(claim, bytes)).then(() => events.push(name));
    onTestFinished(() => claim.release());
    return claim;
  };
  const sending = (name: string, bytes: number, stalledMs = 0): Claim => {
    const claim = pool.open(name[0]!);
    const closeStalled = (): void => {
      events.push(`${name} closed`);
      claim.release();
    };
    claim.settle(bytes, { stalledMs, closeStalled });
    return claim;
  };
  const granted = (): Promise<string[]> => endOfTurn().then(() => events.splice(0));
  return { pool, events, granted, reserve, sending };
}

it('makes claims wait for memory, and serves their clients in turn', async () => {
  const { granted, reserve, sending } = setUp();
  const full = sending('a0', LIMIT);
  for (const name of ['a1', 'a2', 'a3', 'b1']) reserve(name, 10);
  expect(await granted()).toEqual([]);
  full.release();
  expect(await granted()).toEqual(['a1', 'b1', 'a2', 'a3']);
});

it('lets others pass a client that waits for its own memory', async () => {
  const { granted, reserve } = setUp({ clientLimit: 50 });
  for (const name of ['a1', 'a2', 'b1']) reserve(name, 40);
  expect(await granted()).toEqual(['a1', 'b1']);
});

it('grants a claim that is larger than the pool, alone and before later ones', async () => {
  const { granted, reserve } = setUp();
  const [first, huge] = [reserve('a1', 10), reserve('b1', 500), reserve('c1', 10)];
  expect(await granted()).toEqual(['a1']);
  first.release();
  expect(await granted()).toEqual(['b1']);
  huge.release();
  expect(await granted()).toEqual(['c1']);
});

it('lets one growing claim at a time exceed the limit, so that they cannot wait for each other', async () => {
  const { pool, granted, reserve } = setUp();
  const first = reserve('a1', 50, pool.open('a', 'growing'));
  const second = reserve('a2', 50, pool.open('a', 'growing'));
  reserve('a1 grows', 500, first);
  reserve('a2 grows', 500, second);
  reserve('a1 grows again', 500, first);
  expect(await granted()).toEqual(['a1', 'a2', 'a1 grows', 'a1 grows again']);
  first.release();
  expect(await granted()).toEqual(['a2 grows']);
});

it('closes the calls that hold memory without reading when another needs it, and no call that reads', async () => {
  const { events, reserve, sending } = setUp({ stallMs: 10 });
  sending('a stalled', 40, 10);
  sending('a reading', 60);
  reserve('b', 10);
  await expect.poll(() => events).toEqual(['a stalled closed', 'b']);
});
