// @module-tag slow
import { collectGarbage } from '@hypersync/testkit';
import { expect, it } from 'vitest';
import plugin from '../src/index.ts';
import { SHAPES } from './shapes.ts';

const QUOTA = 4_194_304;

function liveBytes(): number {
  // The second collection waits until the buffers that the first one found have been freed.
  collectGarbage();
  collectGarbage();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return heapUsed + arrayBuffers;
}

it.for(Object.entries(SHAPES))(
  'a state full of %s takes less than four times its quota in memory',
  async ([, write], { annotate }) => {
    const before = liveBytes();
    const members = [{ id: 'a', weight: 1 }];
    const config = { maxStateBytes: QUOTA };
    const node = plugin.create(
      { self: 'a', members, epoch: 1, seed: 1, now: 0, config, applied: 0, featureVersion: 4 },
      new Map(),
    );
    for (let ticket = 1; ; ticket++) {
      const [batch] = node.step(0, [{ t: 'propose', ticket, op: write(ticket), session: 0, sequence: 0 }]).persist;
      if (batch === undefined) break;
      node.step(0, [{ t: 'durable', token: batch.token }]);
    }
    const ratio = (liveBytes() - before) / QUOTA;
    await annotate(`${ratio.toFixed(1)} times the quota`);
    expect(node.status().detail['stateBytes']).toBeGreaterThan(QUOTA);
    expect(ratio).toBeLessThan(4);
  },
);
