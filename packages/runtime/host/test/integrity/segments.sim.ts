import { expect, it } from 'vitest';
import { bytes, execute, PATIENCE_MS, Writer } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';
import { checkedCluster, eventually, recordFindings, sleep, statesOf, storeOf, valueAt } from './scenario.ts';

/** Corrupts the first record of a member's oldest segment, which is that of `k0`. Returns a function that undoes it. */
async function corruptSegment(world: World, id: string): Promise<() => Promise<void>> {
  await valueAt(world, id, 'k0');
  await sleep(1000);
  world.oracle.allowDamage();
  const [blobs, { hash, size }] = [world.blobsOf(id), storeOf(world, id).state.keyspace.log.segments[0]!];
  const original = Buffer.from(blobs.read(hash, 0, size));
  await blobs.write(
    hash,
    original.map((byte, at) => (at >= 32 ? byte ^ 1 : byte)),
  );
  return () => blobs.write(hash, original);
}

it('the scrub finds a segment that nobody reads, and the member replaces it without a restart', () =>
  inWorld(checkedCluster('raft'), async (world) => {
    const findings = recordFindings(world);
    await new Writer(world).write('a', 16);
    await corruptSegment(world, 'd');
    await eventually(() => findings.length > 0);
    await eventually(() => findings.length > 1, 1000);
    expect(findings).toEqual(['d found segment', 'd repaired segment']);
    expect(world.node('d').record.count('node-failed')).toBe(0);
    expect(await valueAt(world, 'd', 'k0')).toBe('v');
  }));

it('a command that reads a bad segment takes effect once, and no decision is reported twice', () =>
  inWorld(checkedCluster('raft'), async (world) => {
    const indexes: number[] = [];
    const findings = recordFindings(world, (event) => {
      if (event.type === 'decision' && event.node === 'd' && event.decision.position.class === 'total-order')
        indexes.push(event.decision.position.index);
    });
    await new Writer(world).write('a', 16);
    await corruptSegment(world, 'd');
    const compare = [{ key: bytes('k0'), target: 'value', operator: '=', operand: bytes('v') }] as const;
    const success = [{ type: 'put', key: bytes('k0'), value: bytes('w') }] as const;
    expect(await execute(world, 'd', { type: 'txn', compare, success, failure: [] })).toMatchObject({
      succeeded: true,
    });
    expect(await statesOf(world, 'a')).toMatchObject({ a: 'agrees', d: 'agrees' });
    expect(findings).toEqual(['d found segment', 'd repaired segment']);
    expect(indexes).toEqual(Array.from({ length: 17 }, (_, i) => i + 1));
  }));

it('members with different bad segments repair each other after all have restarted', () =>
  inWorld({ ...checkedCluster('raft'), nodes: ['a', 'b', 'c'] }, async (world) => {
    const writer = new Writer(world);
    await writer.write('a', 32);
    await sleep(1000);
    for (const [i, id] of ['a', 'b', 'c'].entries()) {
      world.kill(id);
      await world.blobsOf(id).remove(storeOf(world, id).state.keyspace.log.segments[i]!.hash);
    }
    for (const id of ['a', 'b', 'c']) await world.restart(id);
    for (const id of ['a', 'b', 'c'])
      for (const key of writer.acknowledged) expect(await valueAt(world, id, key)).toBe('v');
  }));

it('a single node stops with the steps, and resumes when the file is put back', () =>
  inWorld({ ...checkedCluster('raft'), nodes: ['a'] }, async (world) => {
    const node = world.node('a');
    await new Writer(world).write('a', 16);
    const putBack = await corruptSegment(world, 'a');
    await eventually(() => node.fault !== null);
    await sleep(PATIENCE_MS);
    expect(node.health.ready).toBe(false);
    expect(node.fault).toMatchObject({ code: 'HS-2024', hint: expect.stringContaining('hypersync snapshot restore') });
    expect(await node.integrity.check()).toMatchObject({
      isSound: false,
      members: [{ damage: [{ kind: 'segment' }] }],
    });
    await putBack();
    await eventually(() => node.health.ready, 3000);
    expect(await valueAt(world, 'a', 'k0')).toBe('v');
  }));

it('an idle member deletes the files that only earlier checkpoints need', () =>
  inWorld(checkedCluster('raft'), async (world) => {
    await new Writer(world).write('a', 32);
    await sleep(15_000);
    const { segments } = storeOf(world, 'd').state.keyspace.log;
    expect(await world.blobsOf('d').list()).toHaveLength(segments.length + 1);
  }));
