// @module-tag slow
import { mkdtempSync, rmSync } from 'node:fs';
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePort, issueCertificates } from '@hypersync/network';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Host } from '../src/plugins/host.ts';
import { publicKeyOf } from '../src/driver/key-ring.ts';
import { createNode, type CreateNodeOptions } from '../src/create-node.ts';
import type { Node } from '../src/node/node.ts';
import { reportOf } from '../src/node/report.ts';
import { bundledMechanism, sandboxedHost } from './sandboxed-host.ts';

const IDS = ['a', 'b', 'c', 'd'];
const NEWCOMER = 'e';
const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);

describe('nodes with a real network and a real disk', () => {
  const folder = mkdtempSync(join(tmpdir(), 'hypersync node '));
  const running = new Map<string, Node>();
  let host: Host;
  let options: ReadonlyMap<string, CreateNodeOptions>;

  beforeAll(async () => {
    host = await sandboxedHost(await Promise.all(['raft', 'pbft'].map((id) => bundledMechanism(id))));
    const { authority, nodes } = issueCertificates({
      nodes: [...IDS, NEWCOMER].map((id) => ({ id, hosts: ['127.0.0.1'] })),
    });
    const members = await Promise.all(
      [...IDS, NEWCOMER].map(async (id) => {
        const { privateKey } = generateKeyPairSync('ed25519');
        const address = `127.0.0.1:${await freePort()}`;
        return { id, address, publicKey: publicKeyOf(privateKey), privateKey };
      }),
    );
    options = new Map(
      members.map(({ id, address, privateKey }) => [
        id,
        {
          host,
          nodeId: id,
          bindAddress: address,
          peers: members.filter((peer) => peer.id !== NEWCOMER).map(({ privateKey: _privateKey, ...peer }) => peer),
          joins: id === NEWCOMER,
          mechanism: 'raft',
          dataDir: join(folder, id),
          credentials: { ca: authority.certificate, ...nodes.get(id)! },
          signingKey: privateKey.export({ type: 'pkcs8', format: 'pem' }),
          heartbeatIntervalMs: 200,
        },
      ]),
    );
    await Promise.all(IDS.map(start));
  });
  afterAll(async () => {
    await Promise.all([...running.values()].map((node) => node.stop({ drainMs: 0 })));
    rmSync(folder, { recursive: true });
  });

  const start = async (id: string): Promise<void> => {
    running.set(id, await createNode(options.get(id)!).start());
  };
  const node = (id: string): Node => running.get(id)!;

  it('keep agreeing while one is down, and catch it up when it returns', async () => {
    await node('a').propose({ key: 'color', value: 'blue' }, { timeoutMs: 20_000 });
    // Three are a quorum, so the fourth may still be connecting.
    await node('a').until(() => node('a').peers.every(({ connected }) => connected), 20_000);
    expect(await reportOf(node('a'))).toMatchObject({
      epoch: 1,
      mechanism: { id: 'raft' },
      mayStillFail: 1,
      fault: null,
    });
    await node('d').stop({ drainMs: 0 });
    await node('b').propose({ key: 'color', value: 'red' });
    expect(await node('a').until(() => node('a').peers.some(({ connected }) => !connected), 5000)).toBe(true);
    expect((await reportOf(node('a'))).mayStillFail).toBe(0);
    await start('d');
    expect(text((await node('d').read('color', { timeoutMs: 20_000 })).values[0])).toBe('red');
  });

  it('restore a state of many megabytes exactly after a restart', async () => {
    const keys = Array.from({ length: 12 }, (_, i) => i);
    const valueOf = (i: number): Uint8Array => new Uint8Array(500_000).fill(i);
    // Write twice, so that a snapshot with all keys becomes due.
    for (const round of [100, 0])
      for (const i of keys)
        await node('a').propose({ key: `key-${i}`, value: valueOf(round + i) }, { timeoutMs: 20_000 });
    await node('d').stop({ drainMs: 0 });
    await start('d');
    for (const i of keys) {
      const { values } = await node('d').read(`key-${i}`, { timeoutMs: 20_000 });
      expect(Buffer.compare(values[0]!, valueOf(i))).toBe(0);
    }
  });

  it('migrate while one is down, which follows when it returns', async () => {
    await node('c').stop({ drainMs: 0 });
    await node('a').migration.start({ mechanism: 'pbft' });
    await node('a').propose({ key: 'color', value: 'green' }, { timeoutMs: 20_000 });
    await start('c');
    expect(await node('c').until(() => node('c').epoch.number === 2, 20_000)).toBe(true);
    expect(text((await node('c').read('color', { timeoutMs: 20_000 })).values[0])).toBe('green');
  });

  it('replace a member with a new one', async () => {
    const { bindAddress: address, signingKey = '' } = options.get(NEWCOMER)!;
    const newcomer = { id: NEWCOMER, address, weight: 1, publicKey: publicKeyOf(createPrivateKey(signingKey)) };
    const { mechanism, members } = node('a').epoch;
    await start(NEWCOMER);
    await expect(node(NEWCOMER).read('color')).rejects.toMatchObject({ code: 'HS-2020' });
    const others = members.filter(({ id }) => id !== 'b');
    const target = { mechanism, members: [...others, newcomer] };
    await Promise.all(['a', 'c'].map((id) => node(id).migration.start(target)));
    expect(await node('b').until(() => node('b').ended !== null, 20_000)).toBe(true);
    await expect(node('b').propose('x')).rejects.toMatchObject({ code: 'HS-2052' });
    expect(await node(NEWCOMER).until(() => node(NEWCOMER).isMember, 20_000)).toBe(true);
    expect(text((await node(NEWCOMER).read('color', { timeoutMs: 20_000 })).values[0])).toBe('green');
  });

  it('inform a returning member of its removal, even if it only accepts connections', async () => {
    const { mechanism, members } = node('a').epoch;
    expect(members.at(-1)?.id).toBe(NEWCOMER);
    await node(NEWCOMER).stop({ drainMs: 0 });
    const target = { mechanism, members: members.slice(0, -1) };
    await Promise.all(['a', 'c'].map((id) => node(id).migration.start(target)));
    await start(NEWCOMER);
    expect(await node(NEWCOMER).until(() => node(NEWCOMER).ended !== null, 30_000)).toBe(true);
    await expect(node(NEWCOMER).propose('x')).rejects.toMatchObject({ code: 'HS-2052' });
  });
});
