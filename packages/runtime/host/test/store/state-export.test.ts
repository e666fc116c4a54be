// @module-tag slow
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';
import { startNodes } from '../running-nodes.ts';

describe("exporting a running member's state", () => {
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
});
