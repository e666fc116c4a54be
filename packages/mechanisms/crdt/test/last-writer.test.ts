import { describe, expect, it } from 'vitest';
import { wantsClock, type Input, type Micros } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/replica-cluster';
import plugin, { decodeValue, encodeMutation } from '../src/index.ts';

const SECOND: Micros = 1_000_000;
const HOUR = 3_600 * SECOND;
const YEAR = 365 * 24 * HOUR;
const TODAY = 1_700_000_000 * SECOND;

/** Members with separate clocks. As in a host, each batch starts with a clock input if the mechanism wants one. */
class Members extends Cluster<'convergent'> {
  /** How far the clock of a member is ahead of the true time. */
  readonly ahead = new Map<string, Micros>();
  #session = 0;

  constructor() {
    super(plugin, ['a', 'b', 'c']);
  }

  override step(id: string, ...inputs: Input<'convergent'>[]): void {
    const time = TODAY + this.now + (this.ahead.get(id) ?? 0);
    const clock = { t: 'clock', earliest: time - 1_000, latest: time + 1_000 } as const;
    super.step(id, ...(wantsClock(plugin.descriptor) ? [clock] : []), ...inputs);
  }

  /** Writes one second after the previous event. */
  write(id: string, text: string): void {
    this.now += SECOND;
    const value = encodeMutation({ type: 'lww-register', action: 'set', value: new TextEncoder().encode(text) });
    const ticket = this.propose(id, { kind: 'mutate', key: 'k', value }, ++this.#session, 1);
    expect(this.outcomes.get(ticket)?.kind).toBe('committed');
  }

  /** Drops the messages in flight and lets anti-entropy repair the loss. */
  meet(): string {
    this.drop();
    this.elapse(5 * SECOND);
    const texts = this.ids.map((id) => {
      const outcome = this.read(id, 'k');
      const value = outcome?.kind === 'values' ? decodeValue(outcome.values[0]!) : null;
      return value?.type === 'lww-register' && value.value !== null ? new TextDecoder().decode(value.value) : '';
    });
    expect(new Set(texts).size).toBe(1);
    return texts[0]!;
  }
}

describe('among concurrent writes', () => {
  it.each([
    ['a', 'c'],
    ['c', 'a'],
  ])('the last one wins, by %s or by %s, regardless of how often the other member wrote before', (busy, last) => {
    const members = new Members();
    for (const text of ['1', '2', '3']) members.write(busy, text);
    members.write(last, 'last');
    expect(members.meet()).toBe('last');
  });

  it('the last one wins again after a clock that was a year ahead is corrected without a restart', () => {
    const members = new Members();
    members.ahead.set('b', YEAR);
    members.write('b', 'from next year');
    members.ahead.delete('b');
    expect(members.meet()).toBe('from next year');
    members.write('b', 'right');
    members.write('a', 'last');
    expect(members.meet()).toBe('last');
  });
});

describe('a write that replaced another', () => {
  it('wins over the writes that its predecessor won over, even if its clock is behind', () => {
    for (const [next, behind] of [
      ['a', HOUR],
      ['b', 10 * HOUR],
    ] as const) {
      const members = new Members();
      members.write('c', 'beaten');
      members.write('a', 'first');
      members.run(({ from, to }) => from === 'a' && to === 'b');
      members.ahead.set(next, -behind);
      members.write(next, 'second');
      expect(members.meet()).toBe('second');
    }
  });

  it('overrides a timestamp from the far future, after which the last write wins again', () => {
    const members = new Members();
    members.ahead.set('b', YEAR);
    members.write('b', 'from next year');
    members.write('a', 'had not heard of it');
    expect(members.meet()).toBe('from next year'); // the mechanism cannot know which clock is wrong
    members.write('a', 'had');
    expect(members.meet()).toBe('had');
    for (const text of ['1', '2', '3']) members.write('c', text);
    members.write('a', 'last');
    expect(members.meet()).toBe('last');
  });
});
