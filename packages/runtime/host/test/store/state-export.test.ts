// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { fromUtf8 } from '@hypersync/base';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

describe("exporting a running member's state", () => {
  it.each(['crdt', 'merkle-tree', 'vector-clock'])('works under %s', async (mechanism) => {
    const host = await fixtureHost([await realMechanism(mechanism)]);
    await using running = await startNodes({ host, mechanism, nodes: 3 });
    const [first, second] = running.nodes;
    await first!.propose({ key: 'color', value: 'blue' });
    await first!.propose({ key: 'size', value: 'large' });
    const saved = await first!.entries();
    expect(saved).toMatchObject({ mechanism, position: { epoch: 1 } });
    const held = saved.entries.map(({ key, values }) => [key, values.map((value) => fromUtf8(value))]);
    expect(held).toEqual([
      ['color', ['blue']],
      ['size', ['large']],
    ]);
    await second!.propose({ key: 'color', value: 'red' });
    expect(first!.epoch.number).toBe(1);
  });

  it("shares one copy among concurrent callers, and leaves the member's recording untouched", async () => {
    const data = mkdtempSync(join(tmpdir(), 'hypersync-export-'));
    onTestFinished(() => rmSync(data, { recursive: true, force: true }));
    const host = await fixtureHost([await realMechanism('crdt')]);
    const each = (id: string) => ({ record: true, dataDir: join(data, id) });
    await using running = await startNodes({ host, mechanism: 'crdt', nodes: 2, each });
    const [first] = running.nodes;
    await first!.propose({ key: 'color', value: 'blue' });
    const recorded = join(data, 'n1/epochs/1/record');
    await expect.poll(() => readdirSync(recorded)).toHaveLength(1);
    const before = readdirSync(recorded);
    const [one, other] = await Promise.all([first!.entries(), first!.entries()]);
    expect(one.entries).toBe(other.entries);
    expect(readdirSync(recorded)).toEqual(before);
  });

  it('works under gossip, which has no keys', async () => {
    const host = await fixtureHost([await realMechanism('gossip')]);
    await using running = await startNodes({ host, mechanism: 'gossip', nodes: 3 });
    const [first] = running.nodes;
    await first!.propose('hello');
    const [entry, ...others] = (await first!.entries()).entries;
    expect([entry!.values.map((value) => fromUtf8(value)), others]).toEqual([['hello'], []]);
  });

  it('includes every completed write under quorum', async () => {
    const host = await fixtureHost([await realMechanism('quorum')]);
    await using running = await startNodes({ host, mechanism: 'quorum', nodes: 3 });
    await running.nodes.at(-1)!.propose({ key: 'color', value: 'blue' });
    expect((await running.nodes[0]!.entries()).entries).toMatchObject([{ key: 'color' }]);
  });
});
