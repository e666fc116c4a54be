// @module-tag slow
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createNode, type NewNode, type Node, type StateMachine } from '@hypersync/host';
import { afterAll, expect, it } from 'vitest';
import { fixtureHost } from '../../runtime/host/test/fixture-host.ts';
import { realMechanism } from '../../runtime/host/test/real-mechanism.ts';
import { freePort } from '../../runtime/network/src/primitives/free-port.ts';
import { Sum } from '../src/embedded-sum/sum.ts';

const folder = mkdtempSync(join(tmpdir(), 'hypersync sum '));
afterAll(() => rmSync(folder, { recursive: true }));

const text = (bytes: Uint8Array | null | undefined): string => Buffer.from(bytes ?? []).toString();

it('three nodes with a custom state machine agree on the sum, also after a restart and the loss of two', async () => {
  const host = await fixtureHost([await realMechanism('raft')]);
  const peers = await Promise.all(
    ['n1', 'n2', 'n3'].map(async (id) => ({ id, address: `127.0.0.1:${await freePort()}` })),
  );
  const make = ({ id, address }: (typeof peers)[number], joins = false, machine: StateMachine = new Sum()): NewNode => {
    const dataDir = join(folder, id);
    const made = createNode({
      host,
      nodeId: id,
      bindAddress: address,
      peers,
      mechanism: 'raft',
      dataDir,
      credentials: null,
      joins,
    });
    made.registerStateMachine(machine);
    return made;
  };
  const start = (peer: (typeof peers)[number]): Promise<Node> => make(peer).start();
  const nodes = await Promise.all(peers.map(start));
  expect(text((await nodes[0]!.propose('5')).answer)).toBe('5');
  expect(text((await nodes[1]!.propose('7')).answer)).toBe('12');
  await nodes[2]!.stop();
  const used = new Sum();
  class Other {
    apply = () => null;
    read = () => [];
    snapshot = () => new Uint8Array();
    restore = () => {};
  }
  await expect(make(peers[2]!, false, new Other()).start()).rejects.toMatchObject({ code: 'HS-2065' });
  await nodes[0]!.propose('-4');
  nodes[2] = await make(peers[2]!, false, used).start();
  expect(text(used.snapshot()), 'the state when start() resolves').toBe('8');
  await expect(make({ id: 'n4', address: '127.0.0.1:0' }, true, used).start()).rejects.toThrow('another node');
  await nodes[2].stop();
  await nodes[0]!.propose('4');
  const restarted = make(peers[2]!, false, used);
  const starting = restarted.start();
  expect(() => restarted.registerStateMachine(new Sum())).toThrow('already started');
  nodes[2] = await starting;
  expect(text(used.snapshot()), 'an object that is used again').toBe('12');
  await expect(make(peers[2]!).recover()).rejects.toMatchObject({ code: 'HS-2026' });
  await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));

  for (const lost of ['n1', 'n2']) rmSync(join(folder, lost), { recursive: true });
  const left = make(peers[2]!);
  await left.recover();
  const again = await Promise.all([left.start(), make(peers[0]!, true).start()]);
  expect(text((await again[0].propose('1', { timeoutMs: 20_000 })).answer)).toBe('13');
  await Promise.all(again.map((node) => node.stop({ drainMs: 0 })));
});

it("the embedding guide shows the example's class", () => {
  const read = (path: string): string => readFileSync(new URL(path, import.meta.url), 'utf8');
  const source = read('../src/embedded-sum/sum.ts');
  expect(read('../../docs/applications/embedding.md')).toContain(source.slice(source.indexOf('class Sum')));
});
