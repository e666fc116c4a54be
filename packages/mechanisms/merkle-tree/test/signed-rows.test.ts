import { describe, expect, it } from 'vitest';
import type { ConsensusMechanism, Decision, DurableImage, Input, Misbehaviour, StoreOp } from '@hypersync/interface';
import { Cluster } from '@hypersync/testkit/log-cluster';
import plugin from '../src/index.ts';
import type { Row } from '../src/row.ts';
import { decodeMessage, encodeMessage } from '../src/wire.ts';

const THREE = ['a', 'b', 'c'];
const config = { authentication: 'signatures' };
const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const put = (key: string, text: string) => ({ kind: 'put', key, value: bytes(text) }) as const;
const init = {
  self: 'c',
  members: THREE.map((id) => ({ id, weight: 1 })),
  epoch: 1,
  seed: 1,
  now: 0,
  config,
  applied: 0,
};

function shown(cluster: Cluster<'convergent'>, id: string, key: string): readonly string[] {
  const outcome = cluster.outcome(id, cluster.read(id, key, 'eventual'));
  return outcome?.kind === 'values' ? outcome.values.map((value) => new TextDecoder().decode(value)) : ['no answer'];
}

function rowOnTheWire(cluster: Cluster<'convergent'>): Row {
  for (const { bytes: sent } of cluster.log) {
    const message = decodeMessage(sent, 1, THREE);
    if (message?.type === 'write') return message.rows[0]!;
  }
  throw new Error('nobody sent a row');
}

describe('signed rows', () => {
  it('reach all members through relays and are accepted', () => {
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.passes = ({ from, to }) => from !== 'a' || to !== 'c';
    for (let i = 0; i < 40; i++) cluster.propose('a', put(`k${i}`, `from a ${i}`));
    cluster.run(1_000_000);
    expect(shown(cluster, 'c', 'k7')).toEqual(['from a 7']);
    expect(cluster.site('c').mechanism.status().detail).toMatchObject({ rows: 40, forged: 0 });
  });

  it('cannot be forged or altered by a relay, whatever tree it offers', () => {
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.passes = () => false;
    cluster.propose('a', put('k', 'good'));
    const good = rowOnTheWire(cluster);
    const { signature: _, ...unsigned } = good;
    for (const lie of [{ ...good, value: bytes('evil') }, { ...good, key: 'j' }, { ...good, counter: 9 }, unsigned]) {
      const { decisions, detail } = new Pair(cluster).hear('b', lie);
      expect(decisions).toEqual([]);
      expect(detail).toMatchObject({ rows: 0, writes: 0, repairing: false });
      expect(detail['forged']).toBeGreaterThan(0);
    }
    expect(new Pair(cluster).hear('b', good).decisions).toMatchObject([{ proposer: 'a', value: bytes('good') }]);
  });

  it('cannot be passed off as the initial state of the epoch', () => {
    const entries = [{ key: 'old', values: [bytes('evil')] }];
    const image = plugin.heritage!.image({ kind: 'keyed', entries }, { ...init, self: 'b' })!;
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.propose('a', put('k', 'good'));
    const pair = new Pair(cluster, image).hear('b', rowOnTheWire(cluster));
    expect(pair.decisions).toMatchObject([{ key: 'k' }]);
    expect(pair.detail).toMatchObject({ rows: 1 });
  });

  it('are evidence against an author that uses one version twice', () => {
    const cluster = new Cluster(plugin, THREE, { config });
    cluster.passes = () => false;
    const [one, two] = ['one', 'two'].map((text) => {
      cluster.crash('a');
      cluster.site('a').disk = new Map();
      cluster.log = [];
      cluster.start('a');
      cluster.propose('a', put('k', text));
      return rowOnTheWire(cluster);
    });
    const pair = new Pair(cluster).hear('c', one).hear('c', { ...two!, signature: new Uint8Array(32) });
    expect(pair.evidence).toEqual([]);
    expect(pair.hear('c', two).evidence).toMatchObject([{ culprit: 'a', kind: 'equivocation', provable: true }]);
  });

  it('are signed before being sent after a crash that preceded the signature', () => {
    const propose = { t: 'propose', ticket: 1, op: put('k', 'v'), session: 0, sequence: 0 } as const;
    const node = plugin.create({ ...init, self: 'a' }, new Map());
    const { persist, crypto, send } = node.step(0, [propose]);
    const digest = send.map((one) => decodeMessage(one.bytes, 1, THREE)).find((message) => message?.type === 'digest');
    if (digest?.type !== 'digest') throw new Error('no digest');
    const range = { low: null, high: null, mode: 'rows' } as const;
    const ask = encodeMessage(1, { type: 'ask', root: digest.root, ask: { number: 1, ranges: [range], keys: [] } });
    const answer = node.step(1, [{ t: 'message', from: 'b', bytes: ask }]).send.at(-1)!;
    expect(decodeMessage(answer.bytes, 1, THREE)).toMatchObject({ type: 'gone' });

    const image = new Map<string, Uint8Array>();
    for (const write of persist.flatMap<StoreOp>(({ writes }) => writes))
      if (write.op === 'put') image.set(write.key, write.value);
    const again = plugin.create({ ...init, self: 'a' }, image);
    const effects = again.step(1, []);
    expect(effects.crypto).toEqual([{ ...crypto[0]!, token: effects.crypto[0]!.token }]);
    const signed = again.step(2, [{ t: 'signed', token: effects.crypto[0]!.token, signature: Uint8Array.of(7) }]);
    const sent = signed.send.map((one) => decodeMessage(one.bytes, 1, THREE));
    expect(sent).toMatchObject([{ type: 'write', rows: [{ signature: Uint8Array.of(7) }] }]);
  });
});

/** Member c and a relay b, which forwards rows without verifying them. */
class Pair {
  readonly decisions: Decision<'convergent'>[] = [];
  readonly evidence: Misbehaviour[] = [];
  readonly #oracle: Cluster<'convergent'>['oracle'];
  readonly #nodes: ReadonlyMap<string, ConsensusMechanism<'convergent'>>;
  #now = 0;

  constructor({ oracle }: Cluster<'convergent'>, image: DurableImage = new Map()) {
    this.#oracle = oracle;
    this.#nodes = new Map([
      ['b', plugin.create({ ...init, self: 'b', config: {} }, image)],
      ['c', plugin.create(init, new Map())],
    ]);
  }

  get detail() {
    return this.#nodes.get('c')!.status().detail;
  }

  /** Delivers the row to `to` as if from its author, then runs anti-entropy for a second. */
  hear(to: 'b' | 'c', row?: Row): this {
    if (row !== undefined)
      this.#step(to, { t: 'message', from: 'a', bytes: encodeMessage(1, { type: 'write', rows: [row] }) });
    for (const end = this.#now + 1_000_000; this.#now < end; this.#now += 50_000)
      for (const id of this.#nodes.keys()) this.#step(id, { t: 'time' });
    return this;
  }

  #step(id: string, ...inputs: Input<'convergent'>[]): void {
    const { persist, crypto, send, deliver, evidence } = this.#nodes.get(id)!.step(this.#now, inputs);
    if (id === 'c') this.decisions.push(...deliver);
    if (id === 'c') this.evidence.push(...evidence);
    for (const { token } of persist) this.#step(id, { t: 'durable', token });
    for (const request of crypto) {
      if (request.op === 'sign') continue;
      const valid = this.#oracle.verify(request.signer, request.message, request.signature);
      this.#step(id, { t: 'verified', token: request.token, valid });
    }
    for (const { to, bytes: sent } of send)
      for (const peer of this.#nodes.keys())
        if (peer !== id && (to === 'all' || to === peer)) this.#step(peer, { t: 'message', from: id, bytes: sent });
  }
}
