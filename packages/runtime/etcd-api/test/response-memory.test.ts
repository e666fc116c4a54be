import { setImmediate as endOfTurn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { ResponseMemory, Share } from '../src/answers/memory.ts';

const LIMIT = 100;

function setUp(stallMs?: number) {
  const memory = new ResponseMemory(LIMIT, stallMs);
  const events: string[] = [];
  const shareOf = (name: string, stalledMs = 0): Share => {
    const closeStalled = (): void => {
      events.push(`${name} closed`);
      memory.release(share);
    };
    const share = new Share({ clientName: name.slice(0, 1), stalledMs, closeStalled });
    onTestFinished(() => memory.release(share));
    return share;
  };
  const reserve = (name: string, bytes: number, share = shareOf(name)): Share => {
    void memory.reserve(share, bytes).then(() => events.push(name));
    return share;
  };
  const sending = (name: string, bytes: number, stalledMs = 0): Share => {
    const share = shareOf(name, stalledMs);
    memory.startSending(share, bytes);
    return share;
  };
  return { memory, events, reserve, sending };
}

it('makes responses wait for memory, and serves their clients in turn', async () => {
  const { memory, events, reserve, sending } = setUp();
  const full = sending('a0', LIMIT);
  for (const name of ['a1', 'a2', 'a3', 'b1']) reserve(name, 10);
  await endOfTurn();
  expect(events).toEqual([]);
  memory.release(full);
  await endOfTurn();
  expect(events).toEqual(['a1', 'b1', 'a2', 'a3']);
});

it('lets one unfinished response at a time exceed the limit, so that they cannot wait for each other', async () => {
  const { memory, events, reserve } = setUp();
  const [first, second] = [reserve('a1', 50), reserve('a2', 50)];
  reserve('a1 grows', 500, first);
  reserve('a2 grows', 500, second);
  reserve('a1 grows again', 500, first);
  await endOfTurn();
  expect(events.slice(2)).toEqual(['a1 grows', 'a1 grows again']);
  memory.release(first);
  await endOfTurn();
  expect(events.at(-1)).toBe('a2 grows');
});

it('closes the calls that hold memory without reading when another needs it, and no call that reads', async () => {
  const { events, reserve, sending } = setUp(10);
  sending('a stalled', 40, 10);
  sending('a reading', 60);
  reserve('b', 10);
  await expect.poll(() => events).toEqual(['a stalled closed', 'b']);
});
