import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SEED } from '../../seed.ts';
import { EVENTS } from './events/index.ts';
import { publishReleases, type Releases } from './releases.ts';
import { orderEvents, runLife } from './run.ts';

/** The events that once lost the policy or the personal data, and are quick. `npm run life` has them all. */
const SHORT_FORM = ['policy-change', 'replace-lost-member', 'restore'];

it('orders all events by the seed, within their constraints', () => {
  const orders = Array.from({ length: 20 }, (_, seed) => orderEvents(EVENTS, seed).map(({ name }) => name));
  expect(new Set(orders.map((order) => order.join())).size).toBe(orders.length);
  expect(orderEvents(EVENTS, 0).map(({ name }) => name)).toEqual(orders[0]);
  for (const order of orders) {
    expect(order.toSorted()).toEqual(EVENTS.map(({ name }) => name).toSorted());
    expect(order.indexOf('upgrade')).toBeLessThan(order.indexOf('rollback'));
    expect(order.indexOf('adopt-settings')).toBeLessThanOrEqual(order.length / 3);
  }
});

describe('a cluster with every feature in use', () => {
  let releases: Releases;
  beforeAll(async () => void (releases = await publishReleases()));
  afterAll(() => releases?.vendor.close());

  it('keeps every promise through a change of policy, a replaced member and a restore', async ({ signal }) => {
    const events = EVENTS.filter(({ name }) => SHORT_FORM.includes(name));
    expect(events).toHaveLength(SHORT_FORM.length);
    await runLife(releases, { seed: SEED, events, signal });
  }, 400_000);
});
