import { expect, it } from 'vitest';
import { fromHex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { createKeyRing } from '../../src/driver/key-ring.ts';
import {
  epochStatement,
  EpochCertifier,
  type EpochToCertify,
  type EpochCertificate,
} from '../../src/epoch/certifier.ts';
import type { PeerMessage } from '../../src/epoch/peer-messages.ts';

const NODES = ['a', 'b', 'c', 'd'];
const PLUGIN = new Uint8Array([1, 2, 3]);
/** The digest of another plugin. */
const P = 'a'.repeat(128);

/** The certifiers of one cluster. Messages arrive at once unless `lost` drops them. */
class Cluster {
  readonly keys = createKeyRing([...NODES, 'outsider']);
  readonly issued: (readonly [NodeId, EpochCertificate])[] = [];
  readonly certifiers: ReadonlyMap<NodeId, EpochCertifier>;
  /** Pending timer callbacks. */
  readonly alarms: (() => void)[] = [];
  now = 0;
  lost = (_from: NodeId, _to: NodeId): boolean => false;

  constructor() {
    this.certifiers = new Map(NODES.map((self) => [self, this.#certifier(self)]));
  }

  #certifier(self: NodeId): EpochCertifier {
    return new EpochCertifier({
      self,
      now: () => this.now,
      later: (callback) => void this.alarms.push(callback),
      send: (to, message) => {
        if (!this.lost(self, to)) this.deliver(self, to, message);
      },
      certified: (certificate) => this.issued.push([self, certificate]),
    });
  }

  deliver(from: NodeId, to: NodeId, message: PeerMessage): void {
    if (message.t === 'vouch') this.certifiers.get(to)!.receive(from, message);
  }

  begun(publicKey = 'ab'): EpochToCertify {
    const members = NODES.map((id) => ({ id, address: '', weight: 1, publicKey }));
    const what = { epoch: 2, mechanism: 'pbft', record: 'r2', beginning: 'b2' };
    return { ...what, threatLevel: 'normal', members, plugin: PLUGIN, keys: this.keys };
  }

  enter(ids: readonly NodeId[], begun = this.begun()): void {
    for (const id of ids) this.certifiers.get(id)!.enter(begun);
  }

  certificateOf(id: NodeId): EpochCertificate | null {
    return this.certifiers.get(id)!.certificate;
  }

  async signersAt(id: NodeId, count: number): Promise<void> {
    await expect.poll(() => this.certificateOf(id)?.signatures.length).toBe(count);
  }

  ring(): void {
    for (const alarm of this.alarms.splice(0)) alarm();
  }
}

it('collects signatures that anyone with the public keys can verify, and reports the certificate once', async () => {
  const cluster = new Cluster();
  cluster.enter(NODES);
  for (const id of NODES) await cluster.signersAt(id, 4);
  const certificate = cluster.certificateOf('a')!;
  expect(certificate).toMatchObject({ epoch: 2, mechanism: 'pbft', record: 'r2', beginning: 'b2', confidence: 'high' });
  expect(cluster.certificateOf('d')).toEqual(certificate);
  for (const { member, plugin, signature } of certificate.signatures)
    expect(await cluster.keys.verify(member, epochStatement(certificate, plugin), fromHex(signature))).toBe(true);
  expect(cluster.issued.map(([id]) => id).toSorted()).toEqual(NODES);
  expect(cluster.issued[0]![1]).toMatchObject({ confidence: 'normal', signatures: { length: 3 } });
});

it('certifies without an absent member, but not with two thirds or less', async () => {
  const cluster = new Cluster();
  cluster.enter(['a', 'b']);
  await new Promise(setImmediate);
  cluster.enter(['c']);
  await cluster.signersAt('a', 3);
  expect(cluster.issued.every(([, { signatures }]) => signatures.length === 3)).toBe(true);
});

it('resends its signature to members that enter late or reconnect', async () => {
  const cluster = new Cluster();
  cluster.lost = (from, to) => from === 'b' || to === 'd';
  cluster.enter(['a', 'b', 'c']);
  await expect.poll(() => cluster.issued.length).toBe(1); // b receives from the others, but they do not receive from b.
  cluster.lost = () => false;
  cluster.enter(['d']);
  for (const id of ['c', 'd']) await cluster.signersAt(id, id === 'c' ? 3 : 4);
  cluster.certifiers.get('b')!.sendSignature('c'); // As after a reconnect.
  await cluster.signersAt('c', 4);
});

it('ignores signatures on another genesis, under a false name, or from non-members', async () => {
  const cluster = new Cluster();
  cluster.enter(['a', 'b']);
  cluster.enter(['c'], { ...cluster.begun(), beginning: 'b3' });
  const begun = cluster.begun();
  const forged = async (signer: NodeId, plugin: string): Promise<Extract<PeerMessage, { t: 'vouch' }>> => {
    const signature = await cluster.keys.sign(signer, epochStatement(begun, P));
    return { t: 'vouch', epoch: 2, genesis: 'b2', plugin, signature };
  };
  cluster.deliver('d', 'a', await forged('outsider', P));
  cluster.deliver('d', 'b', await forged('d', P.replace('a', 'b')));
  cluster.deliver('outsider', 'a', await forged('outsider', P));
  cluster.deliver('d', 'a', { ...(await forged('d', P)), epoch: 1 });
  await cluster.keys.verify('a', new Uint8Array(), new Uint8Array(64)); // Completes after all earlier verifications.
  await new Promise(setImmediate);
  expect(cluster.issued).toEqual([]);
  cluster.deliver('d', 'a', await forged('d', P));
  await cluster.signersAt('a', 3);
});

it('waits for more than three quarters at the elevated level, then falls back to two thirds', async () => {
  const cluster = new Cluster();
  cluster.enter(NODES.slice(0, 3), { ...cluster.begun(), epoch: 3, threatLevel: 'elevated' });
  await expect.poll(() => cluster.alarms.length).toBe(3); // Three of four is not more than three quarters.
  expect(cluster.certificateOf('a')).toBeNull();
  cluster.now += 2_000_000;
  cluster.ring();
  expect(cluster.certificateOf('a')).toMatchObject({ epoch: 3, confidence: 'normal', signatures: { length: 3 } });
});

it('certifies without a member that has a public key but cannot sign', async () => {
  const cluster = new Cluster();
  const begun = cluster.begun();
  const mute = { ...begun, keys: { ...cluster.keys, sign: () => Promise.reject(new Error('no key')) } };
  cluster.enter(['d'], mute);
  cluster.enter(['a', 'b', 'c']);
  await cluster.signersAt('d', 3);
});

it('issues no certificate if members have no keys', async () => {
  const cluster = new Cluster();
  cluster.enter(NODES, cluster.begun(''));
  await new Promise(setImmediate);
  expect(NODES.map((id) => cluster.certificateOf(id))).toEqual([null, null, null, null]);
});
