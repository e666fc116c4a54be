import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { StoreWriter, writeAt } from './store-writer.ts';

const VICTIM = fileURLToPath(new URL('store-victim.ts', import.meta.url));

let root: string;
const state = (name = ''): string => join(root, 'state', name);
beforeEach(() => void (root = mkdtempSync(join(tmpdir(), 'hypersync-store-'))));
afterEach(() => rmSync(root, { recursive: true }));

/** Opens the store, checks that it holds exactly the writes up to its checkpoint, and adds checkpoints. */
async function checkAndAdvance(checkpoints: number): Promise<number> {
  const writer = await StoreWriter.open(state());
  const { index, store } = writer;
  const writes = Array.from({ length: index }, (_, i) => writeAt(i + 1));
  const found = store.entries().map(({ key, values }) => [key, Buffer.from(values[0]!).toString()] as const);
  expect(new Map(found)).toEqual(new Map(writes.map(({ key, value }) => [key, value])));
  for (let i = 0; i < checkpoints; i++) await writer.writeCheckpoint();
  await writer.close();
  return index;
}

it('after SIGKILL during checkpoints, the store has the last reported checkpoint or a later one', async () => {
  for (let round = 0; round < (IS_LONG ? 10 : 3); round++) {
    const child = spawn(process.execPath, [VICTIM, state()], { stdio: ['ignore', 'pipe', 'inherit'] });
    const reported: number[] = [];
    const closed = once(child, 'close');
    createInterface({ input: child.stdout }).on('line', (line) => reported.push(Number(line)));
    try {
      await expect.poll(() => reported.length).toBeGreaterThan(5);
      await pause(round);
    } finally {
      child.kill('SIGKILL');
    }
    expect(await closed).toEqual([null, 'SIGKILL']);
    // Only every other round lets the next process find the files as the kill left them.
    if (round % 2 === 0) expect(await checkAndAdvance(0)).toBeGreaterThanOrEqual(reported.at(-1)!);
  }
  await checkAndAdvance(1);
  expect(readdirSync(state()).filter((name) => name.endsWith('.new'))).toEqual([]);
});

const INDEX = 'index.sqlite';

/** Puts the index back as it was some checkpoints earlier. */
async function setIndexBack(checkpoints: number): Promise<void> {
  cpSync(state(INDEX), join(root, INDEX));
  await checkAndAdvance(checkpoints);
  cpSync(join(root, INDEX), state(INDEX));
}

it.each<[string, () => unknown]>([
  ['is missing', () => rmSync(state(INDEX))],
  ['is empty', () => truncateSync(state(INDEX))],
  ['is truncated', () => truncateSync(state(INDEX), statSync(state(INDEX)).size - 6000)],
  ['is no database', () => writeFileSync(state(INDEX), Buffer.alloc(8192, 'x'))],
  ['is behind', () => setIndexBack(2)],
  ['is behind the oldest segment', () => setIndexBack(25)],
  [
    'is ahead',
    async () => {
      cpSync(state('checkpoint'), join(root, 'checkpoint'));
      await checkAndAdvance(2);
      cpSync(join(root, 'checkpoint'), state('checkpoint'));
    },
  ],
])('the store opens with the state of its checkpoint if the index %s', async (_, damage) => {
  await checkAndAdvance(6);
  await damage();
  const index = await checkAndAdvance(2);
  expect(await checkAndAdvance(0)).toBeGreaterThan(index);
});
