import { LIMITS } from '@hypersync/base';
import type { Sealed } from '@hypersync/interface';
import type { Place } from '@hypersync/network';
import { describe, expect, it } from 'vitest';
import type { NodeEvent } from '../src/epoch/node-event.ts';
import { WatchBuffer, type WatchReader } from '../src/telemetry/watch-buffer.ts';

const node = 'n1';
const at = (epoch: number, index: number): Place => ({ epoch, index });
const decided = (epoch: number, index: number, value = new Uint8Array(1)): NodeEvent => {
  const position = { class: 'total-order', epoch, index } as const;
  const rest = { proposer: node, session: 0, sequence: 0, key: '', certificate: new Uint8Array() };
  return { type: 'decision', node, applied: true, decision: { ...rest, position, value } };
};
const unordered = (epoch: number): NodeEvent => {
  const position = { class: 'approximate', epoch, round: 1, epsilon: 1 } as const;
  const rest = { proposer: node, session: 0, sequence: 0, key: '', certificate: new Uint8Array() };
  return { type: 'decision', node, applied: true, decision: { ...rest, position, value: new Uint8Array() } };
};
const sealed = (epoch: number, index: number): NodeEvent => {
  const end = { position: { class: 'total-order', epoch, index } } as unknown as Sealed;
  return { type: 'sealed', node, end };
};
const begun = (epoch: number): NodeEvent => ({ type: 'epoch', node, epoch, mechanism: 'raft' });
const led = (term: number): NodeEvent => ({ type: 'leader', node, leader: node, term });

function journalOf(...events: readonly NodeEvent[]): WatchBuffer {
  const journal = new WatchBuffer();
  for (const event of events) journal.push(event);
  return journal;
}

/** As a person would note it: `3.1` for a decision, `->` for a bearing, `-> !` where something was missed. */
async function read(reader: WatchReader, count: number): Promise<readonly string[]> {
  const told: string[] = [];
  while (told.length < count) {
    const { value, done } = await reader.next();
    if (done === true) return [...told, 'end'];
    if (value.type === 'bearing') told.push(`->${value.missed ? '!' : ''} ${value.next.epoch}.${value.next.index}`);
    else if (value.type !== 'decision') told.push(value.type);
    else if (value.decision.position.class === 'total-order')
      told.push(`${value.decision.position.epoch}.${value.decision.position.index}`);
    else told.push('unordered');
  }
  return told;
}

describe('the journal of a node', () => {
  it('begins now for who names no decision, and tells everything from there on', async () => {
    const journal = journalOf(begun(1), decided(1, 1));
    const reader = journal.read(null, at(1, 2), true);
    for (const event of [decided(1, 2), led(2), decided(1, 3)]) journal.push(event);
    expect(await read(reader, 4)).toEqual(['-> 1.2', '1.2', 'leader', '1.3']);
  });

  it('goes on after the last decision that was seen, also across epochs', async () => {
    const journal = journalOf(begun(1), decided(1, 1), decided(1, 2), led(2), sealed(1, 2), begun(2), decided(2, 1));
    expect(await read(journal.read(at(1, 2), at(2, 2), true), 3)).toEqual(['-> 1.2', '1.2', '2.1']);
    expect(await read(journal.read(at(1, 3), at(2, 2), true), 2)).toEqual(['-> 1.3', '2.1']);
    // A mechanism that is started again says once more that its epoch is over.
    journal.push(sealed(1, 2));
    expect(await read(journal.read(at(2, 1), at(2, 2), true), 2)).toEqual(['-> 2.1', '2.1']);
  });

  it('tells nothing twice on a node that is behind the last one', async () => {
    const journal = journalOf(begun(1), decided(1, 1));
    const reader = journal.read(at(1, 4), at(1, 2), true);
    for (const index of [2, 3, 4]) journal.push(decided(1, index));
    expect(await read(reader, 2)).toEqual(['-> 1.4', '1.4']);
  });

  it('says where it goes on when a snapshot took the place of decisions', async () => {
    const journal = journalOf(begun(1), decided(1, 1));
    const live = journal.read(null, at(1, 2), true);
    journal.push(decided(1, 9));
    expect(await read(live, 3)).toEqual(['-> 1.2', '->! 1.9', '1.9']);
    expect(await read(journal.read(at(1, 2), at(1, 10), true), 2)).toEqual(['->! 1.9', '1.9']);
    // None has come since the snapshot.
    const later = journalOf(begun(1));
    expect(await read(later.read(at(1, 3), at(1, 8), true), 1)).toEqual(['->! 1.8']);
    expect(await read(later.read(at(1, 8), at(1, 8), true), 1)).toEqual(['-> 1.8']);
  });

  it('says so when the end of an epoch was missed', async () => {
    const journal = journalOf(begun(1), decided(1, 1), begun(2), decided(2, 1));
    expect(await read(journal.read(at(1, 2), at(2, 2), true), 2)).toEqual(['->! 2.1', '2.1']);
    const late = journalOf(begun(1), decided(1, 1), sealed(1, 5), begun(2), decided(2, 1));
    expect(await read(late.read(at(1, 2), at(2, 2), true), 2)).toEqual(['->! 1.6', '2.1']);
  });

  it('finds nothing again where there is no order', async () => {
    const journal = journalOf(begun(1), unordered(1));
    const reader = journal.read(at(1, 1), at(1, 1), false);
    journal.push(unordered(1));
    expect(await read(reader, 2)).toEqual(['->! 1.1', 'unordered']);
    for (const event of [begun(2), decided(2, 1)]) journal.push(event);
    expect(await read(journal.read(at(1, 1), at(2, 2), true), 2)).toEqual(['->! 2.1', '2.1']);
  });

  it('keeps a bounded amount, and tells who asks for more, or falls behind, where it goes on', async () => {
    const journal = journalOf(begun(1));
    const slow = journal.read(null, at(1, 1), true);
    const value = new Uint8Array(100_000);
    const last = Math.ceil((2 * LIMITS.journalBytes) / value.length);
    for (let index = 1; index <= last; index++) journal.push(decided(1, index, value));
    const [begins, goesOn = '', first] = await read(slow, 3);
    const oldest = Number(/^->! 1\.(\d+)$/.exec(goesOn)?.[1]);
    expect([begins, first]).toEqual(['-> 1.1', `1.${oldest}`]);
    expect((last - oldest) * value.length).toBeLessThanOrEqual(LIMITS.journalBytes);
    expect((last - oldest) * value.length).toBeGreaterThan(LIMITS.journalBytes / 3);
    const present = at(1, last + 1);
    expect(await read(journal.read(at(1, oldest), present, true), 2)).toEqual([`-> 1.${oldest}`, `1.${oldest}`]);
    expect(await read(journal.read(at(1, oldest - 1), present, true), 1)).toEqual([`->! 1.${oldest}`]);
  });

  it('ends a reader that waits, by its own will and with the node', async () => {
    const journal = journalOf(begun(1));
    const [leaves, stays] = [journal.read(null, at(1, 1), true), journal.read(null, at(1, 1), true)];
    const ends = [read(leaves, 2), read(stays, 3)];
    await new Promise(setImmediate); // now both wait
    await leaves.return();
    expect(await ends[0]).toEqual(['-> 1.1', 'end']);
    journal.push(decided(1, 1));
    journal.close();
    expect(await ends[1]).toEqual(['-> 1.1', '1.1', 'end']);
  });
});
