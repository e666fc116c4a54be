// @module-tag slow
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fromUtf8, HyperSyncError } from '@hypersync/base';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { NodeEvent } from '../../src/epoch/node-event.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

const eventually = (assertion: () => unknown) => vi.waitFor(assertion, { timeout: 30_000, interval: 50 });

it('a member whose restarting mechanism finds damage keeps the log, and passes on its intact writes', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync damage '));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const events: NodeEvent[] = [];
  await using running = await startNodes({
    host: await fixtureHost([await realMechanism('crdt')]),
    mechanism: 'crdt',
    nodes: 2,
    each: (id) => ({ dataDir: join(folder, id), witness: (event) => void events.push(event) }),
  });
  const [other, damaged] = [running.nodes[0]!, running.nodes[1]!];
  await eventually(() => expect([other.clusterId, damaged.clusterId]).not.toContain(null));
  await other.stop();
  for (const key of ['before', 'damaged', 'after']) await damaged.propose({ key, value: `${key} value` });

  const log = join('epochs', '1', 'log', '0000000001.log');
  const bytes = readFileSync(join(folder, 'n2', log));
  bytes[bytes.indexOf('damaged value')]! ^= 1;
  writeFileSync(join(folder, 'n2', log), bytes);
  damaged.member.driver.fail(new HyperSyncError('HS-2027', 'A write has failed.'));

  const restarted = await running.startAgain('n1');
  await eventually(async () => {
    const { entries } = await restarted.entries();
    expect(entries.map(({ values }) => fromUtf8(values[0]!))).toEqual(['after value', 'before value']);
  });
  const directory = join(folder, 'n2', 'set-aside', '1');
  expect(existsSync(join(directory, log))).toBe(true);
  const identity = { kind: 'set-aside', problem: expect.stringContaining('wrong checksum'), directory };
  expect(events).toContainEqual(expect.objectContaining({ node: 'n2', identity }));
});
