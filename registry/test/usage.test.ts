import { codes } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { parseRateLimits, RateLimits } from '../src/http/rate-limits.ts';
import { openBench, vendorWithRevokedLicense } from './fixture.ts';

const RAFT = '/@hypersync/mechanism-raft/-/mechanism-raft-1.0.0.tgz';

describe('a rate limit', () => {
  it("allows a burst of one minute's requests and then the steady rate, per customer", () => {
    let now = 0;
    const limits = new RateLimits(parseRateLimits(['2', 'Big=Corp=10', 'Free=0']), () => now);
    const allowed = (customer: string): number => {
      for (let count = 0; count < 1000; count++) {
        try {
          limits.take(customer);
        } catch {
          return count;
        }
      }
      return Infinity;
    };
    expect(['Globex', 'Initech', 'Big=Corp', 'Free'].map(allowed)).toEqual([120, 120, 600, Infinity]);
    now += 3000;
    expect(allowed('Globex')).toBe(6);
  });

  it.each(['', 'fast', '-1', '1.5', '=3', 'Globex='])('refuses the value %j', (value) => {
    expect(() => parseRateLimits([value])).toThrow(expect.objectContaining({ code: codes.invalidUsage }));
  });
});

it('answers 429 to the customer that exceeds its limit, and counts downloads on the private listener only', async () => {
  const server = { rateLimits: { perCustomer: 0, customers: new Map([['Globex', 0.05]]) } };
  await using bench = await openBench({ vendor: await vendorWithRevokedLicense(), server });
  const port = await bench.server.listenForUsage!({ host: '127.0.0.1', port: 0 });
  const [token, second, other] = await Promise.all(
    ['Globex', 'Globex', 'Initech'].map((customer, i) => bench.vendor.license('pro', { customer, serial: `L-${i}` })),
  );
  const { body, headers } = await bench.get(RAFT, { token: token! });
  expect((await bench.get(RAFT, { token: token!, method: 'HEAD' })).status).toBe(200);
  expect((await bench.get(RAFT, { token: token!, headers: { 'if-none-match': headers.etag! } })).status).toBe(304);
  const refused = await bench.get(RAFT, { token: second! });
  expect(refused.json()).toMatchObject({ status: 429, code: codes.customerRateLimited });
  expect(Number(refused.headers['retry-after'])).toBeGreaterThan(0);
  expect((await bench.get(RAFT, { token: other! })).status).toBe(200);

  const usage = await (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  expect(usage.split('\n').filter((line) => line.includes('Globex'))).toEqual([
    'hypersync_registry_downloads_total{customer="Globex",package="@hypersync/mechanism-raft"} 1',
    `hypersync_registry_download_bytes_total{customer="Globex"} ${body.length}`,
    'hypersync_registry_rate_limited_total{customer="Globex"} 1',
  ]);
  expect((await bench.get('/-/metrics')).body.toString()).not.toMatch(/Globex|raft/);
});
