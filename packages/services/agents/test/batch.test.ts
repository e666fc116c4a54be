import { expect, it } from 'vitest';
import { AgentHost } from '../src/core/agent-host.ts';
import { decodeBatch, decodeResults, encodeBatch, type WireMessage } from '../src/nats/batch.ts';
import { Inbox } from '../src/nats/inbox.ts';
import { PeerClock } from '../src/nats/peer-clock.ts';
import type { Presence } from '../src/nats/presence.ts';
import type { Router } from '../src/nats/router.ts';
import { Subjects } from '../src/nats/subjects.ts';

const gateway = 'ab'.repeat(12);
const message: WireMessage = { kind: 'direct', to: 'w', from: null, requestId: 0, payload: Buffer.from('hello') };
const batch = { gateway, sequence: 2, messages: [message] };

it('decodes what it encoded, and refuses truncated batches and invalid names', () => {
  const bytes = encodeBatch(batch);
  expect(decodeBatch(bytes)).toEqual(batch);
  for (let length = 0; length < bytes.length; length++)
    expect(() => decodeBatch(bytes.subarray(0, length))).toThrow(Error);
  expect(() => decodeBatch(encodeBatch({ ...batch, gateway: '>' }))).toThrow('malformed');
  expect(() => decodeBatch(encodeBatch({ ...batch, messages: [{ ...message, from: '\u001b' }] }))).toThrow('malformed');
  expect(() => decodeResults('["accepted"]', 2)).toThrow('malformed');
});

it('drops a batch that a later one has overtaken, and serves no agent without presence', () => {
  const onError = (): void => {};
  const host = new AgentHost({ timeoutMs: 1, drainTimeoutMs: 1, onError });
  host.agents.add('w', { capabilities: [], groups: [] }, () => {});
  const presence = { term: 1 as number | null };
  const inbox = new Inbox(host, presence as Presence, {} as Router);
  expect(inbox.receive(encodeBatch(batch))).toEqual(['accepted']);
  expect(() => inbox.receive(encodeBatch({ ...batch, sequence: 1 }))).toThrow('out of order');
  presence.term = null;
  expect(inbox.receive(encodeBatch({ ...batch, sequence: 3 }))).toEqual(['absent']);
});

it("translates a deadline to a peer's clock, never late, by its most exact reading", () => {
  const clock = new PeerClock();
  expect(clock.isKnownFor(5000, 0)).toBe(false);
  // The peer's clock is ahead by 1,000,000 ms. The second answer was held up on its way back.
  clock.record(1_000_101, 100, 102);
  clock.record(1_000_201, 200, 900);
  expect(clock.translate(2000)).toBeLessThan(1_002_000);
  expect(clock.translate(2000)).toBeGreaterThan(1_001_990);
  expect([clock.isKnownFor(2000, 1000), clock.isKnownFor(601_000, 600_000)]).toEqual([true, false]);
});

it('encodes any ID as one literal NATS subject token', () => {
  expect(new Subjects().agent('a.*.> b')).toMatch(/^hypersync\.agents\.default\.agent\.\d+\.[\w-]+$/);
  expect(() => new Subjects('a.>')).toThrow('A namespace must');
});
