import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { ChunkExchange } from '../../src/chunks/chunk-exchange.ts';
import { encodeFrame } from '../../src/peer/frame.ts';
import { LaneStream } from '../../src/peer/lane-stream.ts';
import { systemTime } from '../../src/primitives/time.ts';

/** One end of a lane, which counts the frames that it writes and the heartbeats that it receives. */
function openEnd() {
  const end = { frames: 0, heartbeats: 0, deliver: (_frame: Buffer) => {}, write: (_frame: Buffer) => {} };
  const stream = {
    destroyed: false,
    writableEnded: false,
    on: (_event: 'data', listener: (frame: Buffer) => void) => (end.deliver = listener),
    write(frame: Buffer, written: () => void) {
      end.frames++;
      end.write(frame);
      queueMicrotask(written);
    },
    end: () => {},
  };
  const ignore = () => {};
  const listener = { message: ignore, fault: ignore, flags: ignore, backlogChanged: ignore, fragment: ignore };
  const chunks = new ChunkExchange(systemTime, 0).forLane('peer', 'control');
  const limits = { queueBytes: 1024, messageBytes: 1024, duplicateFilterBytes: 0 };
  const heartbeat = () => {
    end.heartbeats++;
  };
  return Object.assign(end, { lane: new LaneStream(stream, systemTime, limits, { ...listener, heartbeat }, chunks) });
}

async function openLane(isWatched: boolean) {
  const [one, other] = [openEnd(), openEnd()];
  one.write = other.deliver;
  other.write = one.deliver;
  const pass = async (intervals: number) => {
    one.frames = other.frames = one.heartbeats = other.heartbeats = 0;
    for (let i = 0; i < intervals; i++)
      for (const { lane } of [one, other]) {
        lane.beat(isWatched);
        await nextTurn();
      }
  };
  await pass(1);
  return { one, other, pass };
}

it('an idle control lane carries every heartbeat, and an answer to every fifth', async () => {
  const { one, other, pass } = await openLane(true);
  await pass(20);
  expect([one.heartbeats, other.heartbeats]).toEqual([20, 20]);
  expect([one.frames, other.frames]).toEqual([24, 24]);
});

it('an idle bulk lane carries only every fifth heartbeat and its answer', async () => {
  const { one, other, pass } = await openLane(false);
  await pass(20);
  expect([one.frames, other.frames]).toEqual([8, 8]);
});

it('a bulk lane asks for an acknowledgement at the first heartbeat after a small message', async () => {
  const { one, other, pass } = await openLane(false);
  other.write = () => {};
  one.lane.send(1, Uint8Array.of(1));
  await nextTurn();
  await pass(1);
  expect(one.lane.progress.waitingSince).not.toBeNull();
});

it.each([true, false])('every heartbeat after an unanswered one counts as silence (watched: %s)', async (isWatched) => {
  const { one, other, pass } = await openLane(isWatched);
  other.write = () => {};
  await pass(14);
  expect(one.lane.silentBeats).toBe(isWatched ? 14 : 10);
  expect(one.lane.progress.waitingSince).not.toBeNull();
});

it.each([
  ['marks every heartbeat, as release 0.4.0 does', true],
  ['knows no marks, as release 0.1.0', false],
])('a peer that %s, gets an answer to every heartbeat', async (_, hasMarks) => {
  const end = openEnd();
  for (let beat = 0; beat < 10; beat++) {
    end.deliver(encodeFrame([], { ping: beat, pong: null, mark: hasMarks ? beat : null }));
    await nextTurn();
  }
  expect(end.frames).toBe(10);
});
