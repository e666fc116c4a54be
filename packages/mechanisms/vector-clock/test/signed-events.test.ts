import { describe, expect, it } from 'vitest';
import type { CausalOp, Effects, Input, StoreOp } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/log-cluster';
import type { CausalEvent } from '../src/event.ts';
import plugin from '../src/index.ts';
import { decodeMessage, encodeMessage, type Message } from '../src/wire.ts';

const THREE = ['a', 'b', 'c'];
const config = { authentication: 'signatures' };
const put = (key: string, text: string): CausalOp => {
  return { kind: 'put', key, value: new TextEncoder().encode(text), context: null };
};

function start(): Cluster<'causal'> {
  return new Cluster(plugin, THREE, { config });
}

function shown(cluster: Cluster<'causal'>, id: string, key: string): readonly string[] {
  const outcome = cluster.outcome(id, cluster.read(id, key, 'causal'));
  return outcome?.kind === 'values' ? outcome.values.map((value) => new TextDecoder().decode(value)) : ['no answer'];
}

/** The first event that somebody put on the wire. */
function eventOnTheWire(cluster: Cluster<'causal'>): CausalEvent {
  for (const { bytes } of cluster.log) {
    const message = decodeMessage(bytes, 1, THREE.length);
    if (message?.type === 'events') return message.events[0]!;
  }
  throw new Error('nobody sent an event');
}

function tell(cluster: Cluster<'causal'>, from: string, to: string, ...events: CausalEvent[]): void {
  const message: Message = { type: 'events', events, more: false };
  cluster.deliver({ from, to, bytes: encodeMessage(1, message) });
}

describe('signed events', () => {
  it('reach all members through relays and are accepted', () => {
    const cluster = start();
    cluster.passes = ({ from, to }) => from !== 'a' || to !== 'c';
    cluster.propose('a', put('k', 'from a'));
    cluster.run(1_000_000);
    expect(shown(cluster, 'c', 'k')).toEqual(['from a']);
    expect(cluster.site('c').mechanism.status().detail['forged']).toBe(0);
  });

  it('cannot be forged, altered or moved by a relay', () => {
    const cluster = start();
    cluster.passes = ({ to }) => to !== 'c';
    cluster.propose('a', put('k', 'good'));
    cluster.run(50_000);
    const good = eventOnTheWire(cluster);
    const lies: Partial<CausalEvent>[] = [
      { signature: new Uint8Array(0) },
      { signature: new Uint8Array(32) },
      { value: new TextEncoder().encode('evil') },
      { key: 'elsewhere' },
      { author: 1 },
      { session: 99 },
    ];
    for (const lie of lies) tell(cluster, 'b', 'c', { ...good, ...lie });
    expect([shown(cluster, 'c', 'k'), shown(cluster, 'c', 'elsewhere')]).toEqual([[], []]);
    expect(cluster.site('c').mechanism.status().detail['forged']).toBe(lies.length);
    expect(cluster.site('c').decisions).toEqual([]);
    tell(cluster, 'b', 'c', good);
    expect(shown(cluster, 'c', 'k')).toEqual(['good']);
  });

  it('do not trust what a relay claims about other members', () => {
    const cluster = start();
    cluster.passes = ({ to }) => to !== 'c';
    cluster.propose('a', put('k', 'kept for c'));
    cluster.run(200_000);
    const digest = cluster.log.map(({ bytes }) => decodeMessage(bytes, 1, 3)).findLast((m) => m?.type === 'digest');
    if (digest?.type !== 'digest') throw new Error('nobody sent a digest');
    const lie = { ...digest, matrix: [0, 1, 2].map(() => [1, 0, 0]) }; // "c has it, too"
    cluster.deliver({ from: 'b', to: 'a', bytes: encodeMessage(1, lie) });
    expect(cluster.site('a').mechanism.status().detail['stable']).toBe(0);
    cluster.passes = ({ from, to }) => from !== 'b' || to !== 'c';
    cluster.run(3_000_000);
    expect(shown(cluster, 'c', 'k')).toEqual(['kept for c']);
  });

  it.for([
    ['retained', 10_000],
    ['pruned', 3_000_000],
  ] as const)('do not let a relay acknowledge for an author by altering its %s event', ([, delay]) => {
    const cluster = start();
    // Until b has the event, a retains it.
    cluster.passes = ({ to }) => delay > 10_000 || to === 'a';
    cluster.propose('c', put('old', 'from c'));
    cluster.run(delay);
    const old = eventOnTheWire(cluster);
    cluster.passes = ({ to }) => to !== 'c';
    cluster.propose('a', put('k', 'kept for c'));
    tell(cluster, 'b', 'a', { ...old, past: old.past.with(0, 1) }); // "c has a's event"
    cluster.run(3_000_000);
    expect(cluster.site('a').mechanism.status().detail['unstable']).toBe(1);
  });

  it('are evidence against an author that uses one dot twice', () => {
    const cluster = start();
    cluster.passes = () => false;
    cluster.propose('a', put('k', 'one'));
    const one = eventOnTheWire(cluster);
    cluster.crash('a');
    cluster.site('a').disk = new Map();
    cluster.log = [];
    cluster.start('a');
    cluster.propose('a', put('k', 'two'));
    const two = eventOnTheWire(cluster);
    expect(two.counter).toBe(one.counter);
    const member = new Member(cluster);
    expect(member.hear(one).evidence).toEqual([]);
    expect(member.hear({ ...two, signature: new Uint8Array(32) }).evidence).toEqual([]);
    expect(member.hear(one).evidence).toEqual([]);
    expect(member.hear(two).evidence).toMatchObject([{ culprit: 'a', kind: 'equivocation', provable: true }]);
  });

  it('are signed after a crash that preceded the signature', () => {
    const members = THREE.map((id) => ({ id, weight: 1 }));
    const init = { self: 'a', members, epoch: 1, seed: 1, now: 0, config, applied: 0 };
    const propose = { t: 'propose', ticket: 1, op: put('k', 'v'), session: 0, sequence: 0 } as const;
    const { persist, crypto, send } = plugin.create(init, new Map()).step(0, [propose]);
    expect(crypto).toMatchObject([{ op: 'sign' }]);
    expect(send.map(({ bytes }) => decodeMessage(bytes, 1, 3)?.type)).toEqual(['digest']);
    const image = new Map<string, Uint8Array>();
    for (const write of persist.flatMap<StoreOp>(({ writes }) => writes)) {
      if (write.op === 'put') image.set(write.key, write.value);
    }
    const again = plugin.create(init, image);
    const effects = again.step(1, []);
    expect(effects.crypto).toEqual([{ ...crypto[0]!, token: effects.crypto[0]!.token }]);
    const signed = again.step(2, [{ t: 'signed', token: effects.crypto[0]!.token, signature: Uint8Array.of(7) }]);
    const sent = signed.send.map(({ bytes }) => decodeMessage(bytes, 1, 3));
    expect(sent).toMatchObject([{ type: 'events', events: [{ signature: Uint8Array.of(7) }] }]);
  });
});

/** Member c, stepped manually to observe effects that a cluster discards. */
class Member {
  readonly #cluster: Cluster<'causal'>;
  readonly #node = plugin.create(
    { self: 'c', members: THREE.map((id) => ({ id, weight: 1 })), epoch: 1, seed: 1, now: 0, config, applied: 0 },
    new Map(),
  );

  constructor(cluster: Cluster<'causal'>) {
    this.#cluster = cluster;
  }

  hear(event: CausalEvent): Effects<'causal'> {
    const bytes = encodeMessage(1, { type: 'events', events: [event], more: false });
    const { crypto, evidence, ...rest } = this.#node.step(0, [{ t: 'message', from: 'b', bytes }]);
    const answers = crypto.flatMap((request): Input<'causal'>[] => {
      if (request.op !== 'verify') return [];
      const { token, signer, message, signature } = request;
      return [{ t: 'verified', token, valid: this.#cluster.oracle.verify(signer, message, signature) }];
    });
    const after = this.#node.step(0, answers);
    return { ...rest, crypto, evidence: [...evidence, ...after.evidence] };
  }
}
