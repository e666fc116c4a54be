// @module-tag slow
import { cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort } from '@hypersync/network';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { Host } from '../../src/plugins/host.ts';
import { createNode } from '../../src/create-node.ts';
import { durableStorage } from '../../src/datadir/durable-storage.ts';
import type { Node } from '../../src/node/node.ts';
import { fixtureHost } from '../fixture-host.ts';
import { realMechanism } from '../real-mechanism.ts';

const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

describe.each(['raft', 'paxos'])('salvaging a cluster of %s', (mechanism) => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync remains '));
  let host: Host;
  let peers: { readonly id: string; readonly address: string }[];
  const create = (id: string, dataDir: string, members = peers, founded = mechanism) => {
    const bindAddress = peers.find((peer) => peer.id === id)!.address;
    return createNode({
      host,
      nodeId: id,
      bindAddress,
      peers: members,
      mechanism: founded,
      dataDir,
      credentials: null,
    });
  };
  const start = (...which: Parameters<typeof create>): Promise<Node> => create(...which).start();

  beforeAll(async () => {
    host = await fixtureHost([await realMechanism(mechanism)]);
    peers = await Promise.all(['a', 'b', 'c'].map(async (id) => ({ id, address: `127.0.0.1:${await freePort()}` })));
    const nodes = await Promise.all(peers.map(({ id }) => start(id, join(folder, id))));
    for (const color of ['red', 'green'])
      await nodes[0]!.propose({ key: 'color', value: color }, { timeoutMs: 20_000 });
    // A member may apply entries that only the others have synced. Without c, every quorum needs the survivor's disk.
    await nodes.pop()!.stop();
    await nodes[0]!.propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
    await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  it("gives an application's state machine exactly the commands of the log", async () => {
    const alone = peers.slice(0, 1);
    const prepare = () => {
      let log = '';
      const prepared = create('a', join(folder, 'application'), alone);
      prepared.registerStateMachine({
        apply: (command, { key }) => ((log += `${key}=${text(command)};`), null),
        read: () => [Buffer.from(log)],
        snapshot: () => Buffer.from(log),
        restore: (snapshot) => void (log = text(snapshot)),
      });
      return prepared;
    };
    const first = await prepare().start();
    await first.propose({ key: 'k', value: 'v' }, { timeoutMs: 20_000 });
    await first.stop({ drainMs: 0 });
    await prepare().recover();
    const node = await prepare().start();
    onTestFinished(() => node.stop({ drainMs: 0 }));
    expect(text((await node.read('', { timeoutMs: 20_000 })).values[0])).toBe('k=v;');
  });

  /** Recovers a copy of a member's directory as a cluster of one, and returns the value that it serves. */
  const salvaged = async (id: string): Promise<string> => {
    const dataDir = join(mkdtempSync(join(folder, 'copy-')), 'data');
    cpSync(join(folder, id), dataDir, { recursive: true });
    const alone = peers.filter((peer) => peer.id === id);
    const { number } = await create(id, dataDir, alone).recover();
    const node = await start(id, dataDir, alone, 'uninstalled since');
    try {
      expect(number).toBeGreaterThan(100_000);
      expect(node.epoch).toMatchObject({ number, mechanism });
      return text((await node.read('color', { timeoutMs: 20_000 })).values[0]);
    } finally {
      await node.stop({ drainMs: 0 });
    }
  };

  it('recovers the whole state from one member, and bootstraps a later epoch from it', async () => {
    expect(await salvaged('b')).toBe('blue');
  });

  it('keeps convictions', async () => {
    const [dataDir, members] = [join(folder, 'strict'), [{ id: 'a', address: '', weight: 1, publicKey: '' }]];
    const convictions = [{ member: 'x', offence: 'double-vote', publicKey: 'ab', epoch: 1, index: 7 }];
    const epoch = { number: 2, mechanism, config: {}, members };
    const storage = await durableStorage(dataDir, 'a');
    await storage.begin({ genesis: { epoch, transferred: { kind: 'nothing' }, convictions }, offer: null });
    const { number } = await create('a', dataDir, peers.slice(0, 1)).recover();
    expect((await storage.latest())?.genesis).toMatchObject({ epoch: { number }, convictions });
  });

  it('keeps the state after log compaction', async () => {
    const nodes = await Promise.all(peers.map(({ id }) => start(id, join(folder, id))));
    for (let i = 0; i < 10; i++) await nodes[1]!.propose({ key: 'bulk', value: new Uint8Array(800_000) });
    await Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));
    expect(await salvaged('b')).toBe('blue');
  });

  it('keeps the state if the epoch had ended and the next had not started', async () => {
    const nodes = await Promise.all(peers.map(({ id }) => start(id, join(folder, id))));
    for (const { id } of peers) mkdirSync(join(folder, id, 'epochs/2/begin.new'), { recursive: true });
    const stuck = nodes[1]!.migration.start({ mechanism }).catch(() => {});
    expect(await nodes[1]!.until(() => nodes[1]!.member.sealed, 20_000)).toBe(true);
    await Promise.all([stuck, ...nodes.map((node) => node.stop({ drainMs: 0 }))]);
    expect(await salvaged('b')).toBe('blue');
  });
});

it('after a recovery, a returning old member is refused, or follows and discards its own state', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync fence '));
  const host = await fixtureHost([await realMechanism('raft')]);
  const all = await Promise.all(
    ['a', 'b', 'c', 'd'].map(async (id) => ({ id, address: `127.0.0.1:${await freePort()}` })),
  );
  const make = (nodeId: string, members: string, joins = false) => {
    const peers = all.filter(({ id }) => members.includes(id));
    const bindAddress = all.find(({ id }) => id === nodeId)!.address;
    const dataDir = join(folder, nodeId);
    return createNode({ host, nodeId, bindAddress, peers, joins, mechanism: 'raft', dataDir, credentials: null });
  };
  const running: Node[] = [];
  const start = async (...which: Parameters<typeof make>): Promise<Node> => {
    const node = await make(...which).start();
    running.push(node);
    return node;
  };
  const stop = (...nodes: Node[]) => Promise.all(nodes.map((node) => node.stop({ drainMs: 0 })));
  onTestFinished(async () => {
    await stop(...running);
    rmSync(folder, { recursive: true });
  });
  const patient = { timeoutMs: 20_000 };
  const held = async (node: Node): Promise<readonly string[]> =>
    Promise.all(['color', 'lost'].map(async (key) => text((await node.read(key, patient)).values[0])));

  const [a, b, c] = await Promise.all([start('a', 'abc'), start('b', 'abc'), start('c', 'abc')]);
  await a.propose({ key: 'color', value: 'blue' }, patient);
  await stop(a);
  // Their logs are longer than the survivor's, so in the old epoch either would win an election against it.
  await b.propose({ key: 'lost', value: 'with b and c' }, patient);
  await stop(b, c);
  const { number } = await make('a', 'abd').recover();
  const recovered = await start('a', 'abd');

  // These two are a majority of the old members.
  const outsider = await start('c', 'abc');
  expect(await outsider.until(() => outsider.peers.some(({ problem }) => problem?.startsWith('HS-2205')), 20_000)).toBe(
    true,
  );
  await expect(outsider.propose({ key: 'color', value: 'black' }, { timeoutMs: 300 })).rejects.toMatchObject({
    code: 'HS-2052',
  });
  expect([outsider.epoch.number, recovered.peers.map(({ id }) => id)]).toEqual([1, ['b', 'd']]);
  await stop(outsider);

  const follower = await start('b', 'abc');
  expect(await follower.until(() => follower.epoch.number === number, 20_000)).toBe(true);
  expect([await held(recovered), await held(follower), recovered.epoch.number]).toEqual([
    ['blue', ''],
    ['blue', ''],
    number,
  ]);
});
