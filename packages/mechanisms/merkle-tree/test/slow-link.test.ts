// @module-tag slow
import { describe, expect, it } from 'vitest';
import { Cluster } from '@hypersync/testkit/replica-cluster';
import plugin from '../src/index.ts';

const MILLISECOND = 1_000;

/** Messages take `latency` each way; every 10 ms `meanwhile` happens. */
function elapse(c: Cluster<'convergent'>, micros: number, latency: number, meanwhile = (): void => {}): void {
  let underWay: { readonly arrives: number; readonly flight: (typeof c.flights)[number] }[] = [];
  for (const end = c.now + micros; c.now < end;) {
    meanwhile();
    c.elapse(10 * MILLISECOND, () => false);
    const arrived = underWay.filter(({ arrives }) => arrives <= c.now);
    underWay = underWay.filter(({ arrives }) => arrives > c.now);
    for (const { flight } of arrived) c.step(flight.to, { t: 'message', from: flight.from, bytes: flight.bytes });
    underWay.push(...c.drop().map((flight) => ({ arrives: c.now + latency, flight })));
  }
  c.flights.push(...underWay.map(({ flight }) => flight));
}

const put = (key: string) => ({ kind: 'put', key, value: new Uint8Array(1) }) as const;
const root = (c: Cluster<'convergent'>, id: string): string => c.node(id).status().position!.root;

/** Two members, the second of which missed what the first wrote at the beginning. */
function afterLoss(writes: number): Cluster<'convergent'> {
  const c = new Cluster(plugin, ['a', 'b']);
  for (let i = 0; i < writes; i++) c.propose('a', put(`lost${i}`));
  c.drop();
  return c;
}

describe('anti-entropy over a link whose round trip exceeds the digest interval', () => {
  it('repairs lost writes', () => {
    const c = afterLoss(1);
    elapse(c, 10_000 * MILLISECOND, 80 * MILLISECOND);
    expect(root(c, 'b')).toBe(root(c, 'a'));
  });

  it('repairs lost writes during further writes, which then arrive directly', () => {
    const c = afterLoss(500);
    let writes = 0;
    elapse(c, 10_000 * MILLISECOND, 400 * MILLISECOND, () => c.propose('a', put(`new${writes++ % 700}`)));
    expect(c.node('b').status().detail).toMatchObject({ repairs: 1, early: 0 });
    elapse(c, 1_000 * MILLISECOND, 400 * MILLISECOND);
    expect(root(c, 'b')).toBe(root(c, 'a'));
  });
});

it('stops once the repair is complete', () => {
  const c = afterLoss(1);
  c.propose('a', put('early'));
  c.elapse(5_000 * MILLISECOND);
  let messages = 0;
  c.elapse(10_000 * MILLISECOND, () => ++messages > 0);
  expect(messages).toBeLessThan(40);
});
