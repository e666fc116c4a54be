import { LIMITS } from '@hypersync/base';
import type { Sealed } from '@hypersync/interface';
import { describe, expect, it } from 'vitest';
import type { LogPosition } from '@hypersync/kv-model';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { WatchBuffer, type WatchReader } from '../../src/telemetry/watch-buffer.ts';

const node = 'n1';
const at = (epoch: number, index: number): LogPosition => ({ epoch, index });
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

function bufferOf(...events: readonly NodeEvent[]): WatchBuffer {
  const buffer = new WatchBuffer();
  for (const event of events) buffer.push(event);
  return buffer;
}

/** Reads items in short notation: `3.1` is a decision, `->` a cursor, and `->!` a cursor after a gap. */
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

describe('the watch buffer', () => {
  it('starts at the present if no position is given', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1));
    const reader = buffer.read(null, at(1, 2), true);
    for (const event of [decided(1, 2), led(2), decided(1, 3)]) buffer.push(event);
    expect(await read(reader, 4)).toEqual(['-> 1.2', '1.2', 'leader', '1.3']);
  });

  it('resumes after the last decision seen, also across epochs', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1), decided(1, 2), led(2), sealed(1, 2), begun(2), decided(2, 1));
    expect(await read(buffer.read(at(1, 2), at(2, 2), true), 3)).toEqual(['-> 1.2', '1.2', '2.1']);
    expect(await read(buffer.read(at(1, 3), at(2, 2), true), 2)).toEqual(['-> 1.3', '2.1']);
    // A restarted mechanism reports the end of its epoch again.
    buffer.push(sealed(1, 2));
    expect(await read(buffer.read(at(2, 1), at(2, 2), true), 2)).toEqual(['-> 2.1', '2.1']);
  });

  it('reports a gap for a position that this node has not reached', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1));
    const reader = buffer.read(at(1, 4), at(1, 2), true);
    buffer.push(decided(1, 2));
    expect(await read(reader, 2)).toEqual(['->! 1.2', '1.2']);
  });

  it('reports a gap for a position beyond the end of an earlier epoch', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1), sealed(1, 1), begun(2), decided(2, 1));
    expect(await read(buffer.read(at(1, 3), at(2, 2), true), 1)).toEqual(['->! 2.2']);
  });

  it('reports a gap when a snapshot replaced decisions', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1));
    const live = buffer.read(null, at(1, 2), true);
    buffer.push(decided(1, 9));
    expect(await read(live, 3)).toEqual(['-> 1.2', '->! 1.9', '1.9']);
    expect(await read(buffer.read(at(1, 2), at(1, 10), true), 2)).toEqual(['->! 1.9', '1.9']);
    // No decision has been delivered since the snapshot.
    const later = bufferOf(begun(1));
    expect(await read(later.read(at(1, 3), at(1, 8), true), 1)).toEqual(['->! 1.8']);
    expect(await read(later.read(at(1, 8), at(1, 8), true), 1)).toEqual(['-> 1.8']);
  });

  it('reports a gap when the end of an epoch was missed', async () => {
    const buffer = bufferOf(begun(1), decided(1, 1), begun(2), decided(2, 1));
    expect(await read(buffer.read(at(1, 2), at(2, 2), true), 2)).toEqual(['->! 2.1', '2.1']);
    const late = bufferOf(begun(1), decided(1, 1), sealed(1, 5), begun(2), decided(2, 1));
    expect(await read(late.read(at(1, 2), at(2, 2), true), 2)).toEqual(['->! 1.6', '2.1']);
  });

  it('cannot resume without total order', async () => {
    const buffer = bufferOf(begun(1), unordered(1));
    const reader = buffer.read(at(1, 1), at(1, 1), false);
    buffer.push(unordered(1));
    expect(await read(reader, 2)).toEqual(['->! 1.1', 'unordered']);
    for (const event of [begun(2), decided(2, 1)]) buffer.push(event);
    expect(await read(buffer.read(at(1, 1), at(2, 2), true), 2)).toEqual(['->! 2.1', '2.1']);
  });

  it('is bounded, and reports a gap to readers whose position was evicted', async () => {
    const buffer = bufferOf(begun(1));
    const slow = buffer.read(null, at(1, 1), true);
    const value = new Uint8Array(100_000);
    const last = Math.ceil((2 * LIMITS.journalBytes) / value.length);
    for (let index = 1; index <= last; index++) buffer.push(decided(1, index, value));
    const [begins, goesOn = '', first] = await read(slow, 3);
    const oldest = Number(/^->! 1\.(\d+)$/.exec(goesOn)?.[1]);
    expect([begins, first]).toEqual(['-> 1.1', `1.${oldest}`]);
    expect((last - oldest) * value.length).toBeLessThanOrEqual(LIMITS.journalBytes);
    expect((last - oldest) * value.length).toBeGreaterThan(LIMITS.journalBytes / 3);
    const present = at(1, last + 1);
    expect(await read(buffer.read(at(1, oldest), present, true), 2)).toEqual([`-> 1.${oldest}`, `1.${oldest}`]);
    expect(await read(buffer.read(at(1, oldest - 1), present, true), 1)).toEqual([`->! 1.${oldest}`]);
  });

  it('ends a waiting reader on return and on close', async () => {
    const buffer = bufferOf(begun(1));
    const [leaves, stays] = [buffer.read(null, at(1, 1), true), buffer.read(null, at(1, 1), true)];
    const ends = [read(leaves, 2), read(stays, 3)];
    await new Promise(setImmediate); // Both are now waiting.
    await leaves.return();
    expect(await ends[0]).toEqual(['-> 1.1', 'end']);
    buffer.push(decided(1, 1));
    buffer.close();
    expect(await ends[1]).toEqual(['-> 1.1', '1.1', 'end']);
  });
});
