import { describe, expect, it, onTestFinished } from 'vitest';
import { decodeCommand, encodeCommand, type Command } from '../src/kv/commands/command.ts';
import { condenseAges, MAX_AGE_MARKS, reportedAge } from '../src/kv/leases/lease-ages.ts';
import { throwIfRefused } from '../src/kv/model/refusal.ts';
import { GEOMETRY } from '../src/kv/model/settings.ts';
import type { EpochRules } from '../src/kv/store-state.ts';
import { DEFAULT_RULES, Replica } from './replica.ts';

const GRANT = { type: 'grant', lease: 7, ttlSeconds: 60 } as const;
const ages = (renewals: number, ageMs: number): Command => ({ type: 'lease-ages', report: [{ renewals, ageMs }] });

/** A replica whose lease clock runs, and for which two members are more than a third. */
class Member extends Replica {
  constructor(rules: Partial<EpochRules> = {}) {
    super(GEOMETRY, { ...DEFAULT_RULES, featureVersion: 3, mayExpire: (voters) => voters.length > 1, ...rules });
    this.store.leaseClock.runFor(Number.POSITIVE_INFINITY);
    onTestFinished(() => this.store.close());
  }

  get remainingMs(): number {
    const { leases } = this.store.state;
    return leases.remainingMs(leases.require(GRANT.lease));
  }

  run(command: Command, proposer = 'a'): void {
    throwIfRefused(this.apply(encodeCommand(command), proposer));
  }

  checkpoint(): Promise<void> {
    this.capture();
    return this.write();
  }
}

describe('a report of the ages of leases', () => {
  it('shortens a lease only as far as enough members attest', () => {
    const member = new Member();
    member.run(GRANT);
    member.run(ages(1, 59_000), 'faulty');
    member.run(ages(1, 58_000), 'faulty');
    expect(member.remainingMs).toBe(60_000);
    member.run(ages(1, 10_000), 'b');
    expect(member.remainingMs).toBe(50_000);
  });

  it('does not affect a later renewal, even if it names one in advance', () => {
    const member = new Member();
    member.run(GRANT);
    for (const id of ['a', 'b']) member.run(ages(2, 30_000), id);
    member.run({ type: 'keep-alive', lease: GRANT.lease });
    member.run(ages(2, 1000), 'c');
    for (const id of ['a', 'b']) member.run(ages(1, 30_000), id);
    expect(member.remainingMs).toBe(60_000);
  });

  it('reaches a member that loads the checkpoint, and outlasts the members that made it', async () => {
    const [first, joiner] = [new Member(), new Member({ isMember: (id) => id === 'e' })];
    first.run(GRANT);
    for (const id of ['a', 'b']) first.run(ages(1, 45_000), id);
    await first.checkpoint();
    await joiner.reopen(first);
    expect(joiner.store.state.encode()).toEqual(first.store.state.encode());
    joiner.run(ages(1, 50_000), 'e');
    expect(joiner.remainingMs).toBe(15_000);
  });

  it('is refused as malformed at feature version 2', () => {
    expect(() => new Member({ featureVersion: 2 }).run(ages(0, 1))).toThrow('not a valid store request');
  });

  it('is refused unless its marks are in order', () => {
    const report = [2, 1].map((renewals) => ({ renewals, ageMs: 5 }));
    expect(decodeCommand(encodeCommand({ type: 'lease-ages', report }))).toBeNull();
  });

  it('covers any number of leases, and never overstates an age', () => {
    const all = Array.from({ length: 20_000 }, (_, i) => ({ renewals: i + 1, ageMs: 50 * (20_000 - i) }));
    const report = condenseAges(all.toReversed());
    const errors = all.map(({ renewals, ageMs }) => ageMs - reportedAge(report, renewals));
    expect(report.length).toBeLessThanOrEqual(MAX_AGE_MARKS);
    expect(Math.min(...errors)).toBe(0);
    expect(Math.max(...errors)).toBeLessThan((2 * all[0]!.ageMs) / MAX_AGE_MARKS);
  });
});

it.each([
  ['before', true],
  ['after', false],
])('a member that reloads a checkpoint from %s the last renewal keeps its measurement', async (_, isReplayed) => {
  const member = new Member({ featureVersion: 2 });
  const renewal = { type: 'keep-alive', lease: GRANT.lease } as const;
  member.run(GRANT);
  if (isReplayed) await member.checkpoint();
  member.now = 10_000;
  member.run(renewal);
  if (!isReplayed) await member.checkpoint();
  member.now = 30_000;
  await member.reopen();
  if (isReplayed) member.run(renewal);
  expect(member.remainingMs).toBe(40_000);
  member.run(renewal);
  expect(member.remainingMs).toBe(60_000);
});
