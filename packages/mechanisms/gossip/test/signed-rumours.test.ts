import { describe, expect, it } from 'vitest';
import type { StoreOp } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/log-cluster';
import plugin from '../src/index.ts';
import type { Rumour } from '../src/rumour.ts';
import { decodeMessage, encodeMessage, type Body } from '../src/wire.ts';

const THREE = ['a', 'b', 'c'];
const config = { authentication: 'signatures' };
const publish = (text: string) => ({ kind: 'publish', value: new TextEncoder().encode(text) }) as const;

function rumoursIn(sent: readonly { readonly bytes: Uint8Array }[]): readonly Rumour[] {
  return sent.flatMap(({ bytes }) => {
    const body = decodeMessage(bytes, 1, THREE.length)?.body;
    return body?.type === 'gossip' ? body.rumours : [];
  });
}

function heard(cluster: Cluster<'convergent'>, id: string): readonly string[] {
  return cluster.site(id).decisions.map(({ value }) => new TextDecoder().decode(value));
}

describe('signed rumours', () => {
  it('reach all members through relays and are accepted', () => {
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.passes = ({ from, to }) => from !== 'a' || to !== 'c';
    cluster.propose('a', publish('from a'));
    cluster.run(3_000_000);
    expect(heard(cluster, 'c')).toEqual(['from a']);
    expect(cluster.site('c').mechanism.status().detail['forged']).toBe(0);
  });

  it('cannot be forged or altered by a relay', () => {
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.passes = ({ to }) => to !== 'c';
    cluster.propose('a', publish('good'));
    cluster.run(500_000);
    const [good] = rumoursIn(cluster.log);
    const { signature: _, ...unsigned } = good!;
    const tell = (rumour: Rumour): void => {
      const body: Body = { type: 'gossip', frontier: [0, 0, 0], rumours: [rumour], also: [], more: false };
      cluster.deliver({ from: 'b', to: 'c', bytes: encodeMessage(1, { claims: [], body }) });
    };
    const lies = [
      { ...good!, value: publish('evil').value },
      { ...good!, counter: 2 },
      { ...good!, origin: 1 },
      unsigned,
    ];
    for (const lie of lies) tell(lie);
    expect(heard(cluster, 'c')).toEqual([]);
    expect(cluster.site('c').mechanism.status().detail['forged']).toBe(lies.length);
    tell(good!);
    expect(heard(cluster, 'c')).toEqual(['good']);
  });

  it('are signed before being sent after a crash that preceded the signature', () => {
    const members = THREE.map((id) => ({ id, weight: 1 }));
    const init = { self: 'a', members, epoch: 1, seed: 1, now: 0, config, applied: 0 };
    const propose = { t: 'propose', ticket: 1, op: publish('v'), session: 0, sequence: 0 } as const;
    const node = plugin.create(init, new Map());
    const { persist, crypto, send } = node.step(0, [propose]);
    const later = node.step(1_000_000, [{ t: 'durable', token: persist[0]!.token }, { t: 'time' }]);
    expect(rumoursIn([...send, ...later.send])).toEqual([]);
    const image = new Map<string, Uint8Array>();
    for (const write of persist.flatMap<StoreOp>(({ writes }) => writes))
      if (write.op === 'put') image.set(write.key, write.value);
    const again = plugin.create(init, image);
    const [request] = again.step(1, []).crypto;
    expect(request).toEqual({ ...crypto[0]!, token: request!.token });
    const effects = again.step(2, [{ t: 'signed', token: request!.token, signature: Uint8Array.of(7) }]);
    expect(rumoursIn(effects.send)[0]).toMatchObject({ signature: Uint8Array.of(7) });
  });
});
