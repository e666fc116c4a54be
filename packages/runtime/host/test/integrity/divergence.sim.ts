import { describe, expect, it } from 'vitest';
import { encodeWrite } from '@hypersync/kv-model';
import { IS_LONG } from '../../../../../test/strict.ts';
import { decodePeerMessage, encodePeerMessage, type PeerMessage } from '../../src/epoch/peer-messages.ts';
import { ORDERED } from '../../../../../test/world/mechanisms.ts';
import { STATES } from '../../../../../test/world/states.ts';
import { bytes, NODES, PATIENCE_MS, Writer } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World } from '../../../../../test/world/world.ts';
import { checkedCluster, eventually, recordFindings, sleep, statesOf, storeOf, valueAt } from './scenario.ts';

const ALL_AGREE = { a: 'agrees', b: 'agrees', c: 'agrees', d: 'agrees' };

/** Changes a key on one member alone, as faulty memory or a bug would. */
async function diverge(world: World, id: string): Promise<void> {
  await valueAt(world, id, 'k0');
  world.oracle.allowDamage();
  world.node(id).member.state.machine.apply(encodeWrite({ key: 'k0', value: bytes('wrong') }), { epoch: 0, index: 0 });
}

describe.each(IS_LONG ? ORDERED : ['raft', 'pbft'])('under %s', (mechanism) => {
  it('an idle member that differs stops serving within a minute, counts as down, and repairs itself', () =>
    inWorld(checkedCluster(mechanism), async (world) => {
      const readiness: boolean[] = [];
      let wasDown = false;
      const findings = recordFindings(world, (event) => {
        if (event.type === 'node-failed') readiness.push(world.node('d').health.ready);
      });
      world.onBoundary = () => void (wasDown ||= world.node('a').health.members[3]!.state === 'failed');
      await new Writer(world).write('a', 16);
      await sleep(2000);
      await diverge(world, 'd');
      await eventually(() => findings.length > 0, 60_000);
      await eventually(() => findings.length > 1);
      expect(findings).toEqual(['d found divergence', 'd repaired divergence']);
      expect({ readiness, wasDown }).toEqual({ readiness: [false], wasDown: true });
      expect(await valueAt(world, 'd', 'k0')).toBe('v');
      expect(await statesOf(world, 'd')).toEqual(ALL_AGREE);
    }));
});

describe.each(['raft', 'pbft'])('under %s', (mechanism) => {
  it('a busy member that differs is found at its next checkpoints, before a periodic comparison', () =>
    inWorld(checkedCluster(mechanism), async (world) => {
      const [writer, findings] = [new Writer(world), recordFindings(world)];
      await writer.write('a', 8);
      await sleep(35_000);
      await diverge(world, 'd');
      await writer.write('a', 24);
      await eventually(() => findings.length > 0, 4000);
      await eventually(() => findings.length > 1);
      expect(findings).toEqual(['d found divergence', 'd repaired divergence']);
      expect(await valueAt(world, 'd', 'k0')).toBe('v');
    }));

  it('a member that ends an epoch with another state takes over the genesis of the majority', () =>
    inWorld(checkedCluster(mechanism), async (world) => {
      const findings = recordFindings(world);
      await new Writer(world).write('a', 8);
      await diverge(world, 'd');
      await world.migrate({ mechanism, store: { historyRevisions: 1000 } }, { timeoutMs: PATIENCE_MS });
      await eventually(() => findings.includes('d repaired divergence'));
      expect(world.node('a').migration.agreement).toEqual({ b: true, c: true, d: true });
      await world.restart('d');
      expect(await valueAt(world, 'd', 'k0')).toBe('v');
      expect(findings).toEqual(['d found divergence', 'd repaired divergence']);
    }));

  it('members agree under load, through a restart and a migration', () =>
    inWorld(checkedCluster(mechanism), async (world) => {
      const [writer, findings] = [new Writer(world), recordFindings(world)];
      for (const event of [
        () => world.restart('d'),
        () => world.migrate({ mechanism, store: { historyRevisions: 9 } }, {}),
      ]) {
        const load = writer.write('a', 40);
        await event();
        await load;
      }
      await sleep(3000);
      const checked = new AbortController();
      const load = (async () => {
        while (!checked.signal.aborted) await writer.write('a', 4);
      })();
      const states = await statesOf(world, 'b');
      checked.abort();
      await load;
      expect({ states, findings }).toEqual({ states: ALL_AGREE, findings: [] });
    }));
});

describe.each([3, 4])('with %i members', (size) => {
  it('a leader that differs does not pass its state on to a member that is behind', () =>
    inWorld({ ...checkedCluster('raft'), nodes: NODES.slice(0, size) }, async (world) => {
      const [writer, findings] = [new Writer(world), recordFindings(world)];
      await writer.write('a', 8);
      await sleep(1000);
      const leader = world.node('a').leader!;
      const [behind, client] = NODES.filter((id) => id !== leader);
      world.kill(behind!);
      await diverge(world, leader);
      for (let i = 0; i < 16; i++) await Promise.all([writer.write(client!, 4), sleep(100)]);
      await world.restart(behind!);
      expect(await valueAt(world, behind!, 'k0')).toBe('v');
      await eventually(() => findings.includes(`${leader} repaired divergence`));
      expect(await world.node(leader).integrity.check()).toMatchObject({ isSound: true });
      expect(findings.filter((line) => line.endsWith('found divergence'))).toEqual([`${leader} found divergence`]);
    }));
});

it('a member that differs does not return to its state when it restarts during the repair', () =>
  inWorld(checkedCluster('raft'), async (world) => {
    const writer = new Writer(world);
    const findings = recordFindings(world, (event) => event.type === 'node-restarted' && world.kill('d'));
    await writer.write('a', 8);
    await diverge(world, 'd');
    await writer.write('a', 12);
    await eventually(() => world.isDead('d'));
    await world.restart('d');
    expect(await valueAt(world, 'd', 'k0')).toBe('v');
    await sleep(5000);
    expect(findings).toEqual(['d found divergence']);
  }));

it('a member that differs ends its watches, so that their clients resume elsewhere', () =>
  inWorld(checkedCluster('raft'), async (world) => {
    await new Writer(world).write('a', 8);
    const watch = world.node('d').store.watch({ key: bytes('other') });
    await watch.next();
    await diverge(world, 'd');
    await expect(watch.next()).rejects.toMatchObject({ code: 'HS-2024' });
  }));

it('a Byzantine member cannot get an honest one stopped, even while another is down', () =>
  inWorld(checkedCluster('pbft'), async (world) => {
    const [writer, findings] = [new Writer(world), recordFindings(world)];
    const forged = new Set<string>();
    const forge = (message: PeerMessage): PeerMessage => {
      const head = { hash: 'f'.repeat(64), size: 1 };
      if (message.t === 'checkpoints')
        return { ...message, checkpoints: message.checkpoints.map((one) => ({ ...one, head })) };
      if (message.t === 'reply' && message.bytes.length === 32) return { ...message, bytes: new Uint8Array(32) };
      return message.t === 'at' ? { ...message, digest: 'f'.repeat(128) } : message;
    };
    world.forge = ({ from, bytes: sent }) => {
      const message = decodePeerMessage(sent)!;
      if (from !== 'd' || forge(message) === message) return sent;
      forged.add(message.t);
      return encodePeerMessage(forge(message));
    };
    await writer.write('a', 16);
    await world.migrate({ mechanism: 'pbft', store: { historyRevisions: 1000 } }, { timeoutMs: PATIENCE_MS });
    await writer.write('a', 16);
    expect(await statesOf(world, 'a')).toEqual({ ...ALL_AGREE, d: 'differs' });
    world.kill('c');
    await writer.write('a', 16);
    await sleep(25_000);
    expect(forged).toEqual(new Set(['at', 'checkpoints', 'reply']));
    expect(findings.filter((line) => !line.endsWith('dispute'))).toEqual([]);
    expect(['a', 'b'].map((id) => world.node(id).health.ready)).toEqual([true, true]);
  }));

it('two members that differ report it, and neither overwrites the other', () =>
  inWorld({ ...checkedCluster('raft'), nodes: ['a', 'b'] }, async (world) => {
    const findings = recordFindings(world);
    await new Writer(world).write('a', 8);
    await diverge(world, 'b');
    await sleep(60_000);
    expect(findings.toSorted()).toEqual(['a found dispute', 'b found dispute']);
    expect(await statesOf(world, 'a')).toEqual({ a: 'disputed', b: 'disputed' });
    expect(storeOf(world, 'a').read('k0')).toEqual([bytes('v')]);
  }));

it('a check names the member that differs and one that is down, and the former then repairs itself', () =>
  inWorld({ ...checkedCluster('raft'), nodes: [...NODES, 'e'] }, async (world) => {
    const findings = recordFindings(world);
    await new Writer(world).write('a', 8);
    await sleep(35_000);
    world.kill('e');
    await valueAt(world, 'a', 'k0');
    await diverge(world, 'd');
    expect(await statesOf(world, 'a')).toEqual({ ...ALL_AGREE, d: 'differs', e: 'unknown' });
    await eventually(() => findings.includes('d found divergence'), 1000);
  }));

it('an application state machine that streams its snapshots is compared at checkpoints and repaired', () =>
  inWorld({ ...checkedCluster('raft'), machine: STATES.streamed.machine }, async (world) => {
    const [writer, findings] = [new Writer(world), recordFindings(world)];
    await writer.write('a', 8);
    await diverge(world, 'd');
    await writer.write('a', 16);
    await eventually(() => findings.length > 1);
    expect(findings).toEqual(['d found divergence', 'd repaired divergence']);
    expect(await statesOf(world, 'a')).toEqual(ALL_AGREE);
  }));
