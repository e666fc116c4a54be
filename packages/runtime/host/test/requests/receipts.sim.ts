// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { verifyReceipt } from '@hypersync/client';
import type { DecisionClaim } from '@hypersync/consensus-kit';
import { AbiWriter } from '@hypersync/interface';
import * as format from '@hypersync/interface/receipt';
import { encodeWrite } from '@hypersync/kv-model';
import { sha256 } from '@hypersync/kv-model/attestation';
import { expect, it } from 'vitest';
import { isDecided as hotstuff } from '../../../../mechanisms/hotstuff/src/decision.ts';
import { isDecided as pbft } from '../../../../mechanisms/pbft/src/decision.ts';
import { isDecided as proofOfStake } from '../../../../mechanisms/proof-of-stake/src/decision.ts';
import { isDecided as simpleBft } from '../../../../mechanisms/simple-bft/src/decision.ts';
import { isDecided as tendermint } from '../../../../mechanisms/tendermint/src/decision.ts';
import { FEATURE_VERSION, type Epoch } from '../../src/epoch/epoch.ts';
import { lastPeriods } from '../../src/epoch/epoch-history.ts';
import type { Committed } from '../../src/requests/calls.ts';
import { listEpochs } from '../../src/node/epoch-report.ts';
import { publicKeyOf, signAs } from '../../../../../test/world/machine.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';

type Verifier = (claim: DecisionClaim, config: Epoch['config']) => Promise<boolean>;

const VERIFIERS: Readonly<Record<string, Verifier>> = {
  pbft,
  hotstuff,
  tendermint,
  'simple-bft': simpleBft,
  'proof-of-stake': proofOfStake,
};
const NODES = ['a', 'b', 'c', 'd'];
const TOPIC = 'receipts';
const PATIENTLY = { timeoutMs: 60_000 };

const optionsFor = (mechanism: string): WorldOptions => ({
  mechanisms: [mechanism],
  nodes: NODES,
  featureVersion: FEATURE_VERSION,
  member: (id) => ({ publicKey: publicKeyOf(id) }),
  reporting: true,
  identity: {},
  shortLogs: true,
  geometry: { bytes: 4096, records: 8 },
});

const decided = (value: string): Uint8Array => encodeWrite({ key: 'payment', value: toUtf8(value) });

const pay = (world: World, id: string, options = PATIENTLY): Promise<Committed> =>
  world.node(id).propose({ key: 'payment', value: '5' }, { ...options, session: { id: 7, sequence: 1 } });

function proves(world: World, { position, certificate }: Committed, value = '5'): Promise<boolean> {
  const { epoch, member } = world.node('d');
  const verify: DecisionClaim['verify'] = (...signed) => member.deps.keys.verify(...signed);
  const claim = { epoch: position.epoch, members: epoch.members, value: decided(value), certificate, verify };
  return VERIFIERS[epoch.mechanism]!(claim, lastPeriods(member.genesis, 1)[0]!.config);
}

/** Decides the payment and enough further writes that "d" learns of it from a snapshot. */
async function payBehindTheBackOfD(world: World): Promise<void> {
  await world.node('d').readBarrier(PATIENTLY);
  world.kill('d');
  await pay(world, 'a');
  const write = (key: string) => world.node('a').propose({ key, value: 'later' }, PATIENTLY);
  const rounds = world.node('a').epoch.mechanism === 'pbft' ? 20 : 4;
  for (let i = 0; i < rounds; i++) await Promise.all(['payment', 'u', 'v', 'w', 'x', 'y'].map(write));
  await world.restart('d');
}

const PAYMENT = { key: 'payment', value: '5' };
const NOT_PROVEN = /does not prove the write/;

it.each(Object.keys(VERIFIERS))(
  'under %s, a retry gets a receipt of the same position after a snapshot, a restart of all members and a new epoch',
  async (mechanism) => {
    await inWorld(optionsFor(mechanism), async (world) => {
      await payBehindTheBackOfD(world);
      const record = listEpochs(world.node('a'));
      const positionOf = ({ certificate }: Committed) =>
        verifyReceipt({ record, receipt: certificate, write: PAYMENT }).position;
      const first = await pay(world, 'd');
      expect(await proves(world, first)).toBe(true);

      await Promise.all(NODES.map((id) => world.restart(id)));
      const retried = await pay(world, 'b');
      expect(await proves(world, retried)).toBe(true);
      expect(await proves(world, retried, '6')).toBe(false);
      expect(await proves(world, { ...retried, position: { ...retried.position, epoch: 2 } })).toBe(false);

      await world.migrate({ mechanism, store: { historyRevisions: 1000 } }, PATIENTLY);
      const later = await pay(world, 'a');
      expect(await proves(world, later)).toBe(true);
      expect([retried, later].map(positionOf)).toEqual([positionOf(first), positionOf(first)]);
      expect((await world.node('a').read('payment', PATIENTLY)).values).toEqual([toUtf8('later')]);
    });
  },
);

it('the receipt of a failed comparison proves that it failed, and no write', async () => {
  await inWorld(optionsFor('simple-bft'), async (world) => {
    const write = { ...PAYMENT, expected: '4' };
    const { certificate, position } = await world.node('a').propose(write, PATIENTLY);
    const claim = { record: listEpochs(world.node('a')), receipt: certificate, write };
    expect(() => verifyReceipt(claim)).toThrow(/did not take effect/);
    expect(verifyReceipt({ ...claim, acceptFailed: true })).toMatchObject({ tookEffect: false });

    const { epoch, member } = world.node('a');
    const value = encodeWrite({ key: 'payment', value: toUtf8('5'), expected: toUtf8('4') });
    const verify: DecisionClaim['verify'] = (...signed) => member.deps.keys.verify(...signed);
    expect(await simpleBft({ epoch: position.epoch, members: epoch.members, value, certificate, verify })).toBe(false);
  });
});

it('a write that reuses the session of another gets no receipt for its own value', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    await pay(world, 'a');
    const other = await world.node('b').propose({ key: 'payment', value: '6' }, { session: { id: 7, sequence: 1 } });
    expect(await proves(world, other, '6')).toBe(false);
  });
});

it('concurrent writes share an entry and a signature, and no receipt shows the digest of another', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    const node = world.node('a');
    await node.readBarrier(PATIENTLY);
    const before = node.member.state.logIndex;
    const writes = Array.from({ length: 50 }, (_, i) => ({ key: `k${i}`, value: 'v' }));
    const receipts = (await Promise.all(writes.map((write) => node.propose(write)))).map((one) => one.certificate);
    expect(node.member.state.logIndex - before).toBeLessThan(5);
    const record = listEpochs(node);
    const indexes = writes.map((write, i) => verifyReceipt({ record, receipt: receipts[i]!, write }).position.index);
    expect(new Set(indexes).size).toBe(50);
    const decoded = receipts.map((receipt) => format.decodeReceipt(receipt)!);
    expect(new Set(decoded.map(({ attestation }) => attestation.join())).size).toBeLessThan(5);
    expect(new Set(decoded.map(({ salt }) => salt.join())).size).toBe(50);
    expect(() => verifyReceipt({ record, receipt: receipts[0]!, write: writes[1]! })).toThrow(/another write/);
  });
});

it('a receipt with any changed byte proves nothing else', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    const { certificate } = await world.node('a').propose(PAYMENT, { ...PATIENTLY, receipt: true });
    const record = listEpochs(world.node('a'));
    expect(verifyReceipt({ record, receipt: certificate }).request).toMatchObject({ type: 'put', value: toUtf8('5') });
    for (const at of certificate.keys()) {
      const receipt = certificate.with(at, certificate[at]! ^ 1);
      expect(() => verifyReceipt({ record, receipt }), `byte ${at}`).toThrow(NOT_PROVEN);
    }
    const other = { ...record, clusterId: '0'.repeat(32) };
    expect(() => verifyReceipt({ record: other, receipt: certificate })).toThrow(/not from cluster/);
  });
});

it('the first record verifies receipts after all members have been replaced, across a crash-tolerant epoch', async () => {
  await inWorld({ ...optionsFor('pbft'), mechanisms: ['pbft', 'raft', 'hotstuff'] }, async (world) => {
    const early = await pay(world, 'a');
    const first = listEpochs(world.node('a'));
    const change = async (askers: string[], mechanism: string, ids: string[]) => {
      const target = { mechanism, members: ids.map((id) => world.member(id)) };
      const epoch = world.node(askers[0]!).epoch.number + 1;
      const peers = world.node(askers[0]!).epoch.members.map(({ id }) => id);
      for (const id of ids.filter((one) => !peers.includes(one))) {
        world.addHost(id, world.blankFiles({ id, peers, mechanism, joins: true }));
        await world.join(id);
      }
      await Promise.all(askers.map((id) => world.node(id).migration.start(target, { allowWeaker: true })));
      const isIn = (id: string) => world.node(id).isReady && world.node(id).epoch.number === epoch;
      await world.waitFor(() => ids.every(isIn), 60_000, `epoch ${epoch} does not begin`);
    };
    await change(['a', 'b'], 'raft', ['c', 'd', 'e', 'f']);
    // The one member that stays has too little weight, so the chain needs the signatures of those that leave.
    await change(['f'], 'raft', ['f', 'g', 'h', 'i']);
    for (const id of [...NODES, 'e']) world.kill(id);
    await Promise.all(['f', 'g', 'h', 'i'].map((id) => world.restart(id)));
    await world.node('f').readBarrier(PATIENTLY);
    await world.simulation.pass(3000);
    await change(['f'], 'hotstuff', ['f', 'g', 'h', 'i']);

    const write = { key: 'late', value: 'yes' };
    const { certificate } = await world.node('i').propose(write, PATIENTLY);
    expect(verifyReceipt({ record: first, receipt: certificate, write }).position.epoch).toBe(4);
    const last = listEpochs(world.node('i'));
    expect(verifyReceipt({ record: last, receipt: early.certificate, write: PAYMENT }).position.epoch).toBe(1);
  });
});

it('one member can forge neither a receipt nor the members of a later epoch', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    const real = format.decodeReceipt((await pay(world, 'a')).certificate)!;
    const trusted = listEpochs(world.node('a'));
    const write = { key: 'payment', value: '6' };
    const forge = (epoch: number, members: string[], endorsers: string[], signers: string[]) => {
      const listed = members.map((id) => ({ id, publicKey: publicKeyOf(id), weight: 1 }));
      const record = { cluster: trusted.clusterId!, firstEpoch: epoch, members: listed };
      const receipt = { ...real, applied: { ...real.applied, digest: sha256(decided('6')) } };
      const statement = format.statementOf('receipt', { epoch, record }, format.rootOf(sha256, receipt)!);
      const endorsed = endorsers.map((id) => [publicKeyOf(id), signAs(id, format.endorsementOf(record))] as const);
      const signatures = signers.map((member) => ({
        member,
        ed25519: signAs(member, statement),
        mlDsa: new Uint8Array(),
      }));
      const attestation = format.encodeAttestation({
        epoch,
        record,
        chain: [{ record, signatures: new Map(endorsed) }],
        signatures,
      });
      return () =>
        verifyReceipt({ record: trusted, receipt: format.encodeReceipt({ ...receipt, attestation }), write });
    };
    expect(forge(1, NODES, [], ['a', 'a', 'z'])).toThrow(NOT_PROVEN);
    expect(forge(1, ['a'], ['a'], ['a'])).toThrow(NOT_PROVEN);
    expect(forge(2, ['y', 'z'], ['a', 'y', 'z'], ['y', 'z'])).toThrow(NOT_PROVEN);
    // No endorsement replaces the members of an epoch that the trusted record covers.
    expect(forge(1, ['y', 'z'], ['a', 'b'], ['y', 'z'])).toThrow(NOT_PROVEN);
    // Two faulty members of four are beyond the fault model, which shows that the forgeries are well formed.
    expect(forge(2, ['y', 'z'], ['a', 'b'], ['y', 'z'])().tookEffect).toBe(true);
  });
});

it('members sign only operations that they have applied', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    await pay(world, 'a');
    const question = (session: number) => {
      const writer = new AbiWriter(1024);
      for (const number of [1, 1, 0]) writer.uint(number);
      writer.bytes(new Uint8Array(16));
      for (const number of [1, session, 1]) writer.uint(number);
      return writer.written();
    };
    expect(await world.node('a').peerCalls.call('b', TOPIC, question(7))).toHaveLength(64);
    expect(await world.node('a').peerCalls.call('b', TOPIC, question(8))).toHaveLength(0);
  });
});

it('a write waits for signatures, and gets them from the next epoch if that comes first', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    await pay(world, 'a');
    const restore = ['a', 'b', 'c'].map((id) => world.node(id).peerCalls.serve(TOPIC, () => new Promise(() => {})));
    await expect(pay(world, 'd', { timeoutMs: 4000 })).rejects.toThrow(/has been decided, but too few/);

    const paying = pay(world, 'd');
    await world.migrate({ mechanism: 'pbft', store: { historyRevisions: 1000 } }, {});
    for (const stop of restore) stop();
    await world.restart('a');
    await world.restart('b');
    expect((await paying).position.epoch).toBe(2);
    expect(await proves(world, await paying)).toBe(true);
  });
});

it.each([
  ['raft', FEATURE_VERSION, true, /needs a Byzantine/],
  ['pbft', 5, true, /needs feature version 6/],
  ['pbft', FEATURE_VERSION, 'multi-signed', /needs multi-signatures/],
] as const)(
  '%s at feature version %i refuses the receipt %s before it writes',
  async (mechanism, featureVersion, receipt, reason) => {
    await inWorld({ ...optionsFor(mechanism), featureVersion }, async (world) => {
      await expect(world.node('a').propose(PAYMENT, { receipt })).rejects.toThrow(reason);
      expect((await world.node('a').read('payment')).values).toEqual([]);
      expect((await pay(world, 'a')).certificate.length > 0).toBe(mechanism === 'pbft');
    });
  },
);

const withLargeHolder = (weighting: string): WorldOptions => ({
  ...optionsFor('proof-of-stake'),
  member: (id) => ({ publicKey: publicKeyOf(id), weight: id === 'a' ? 100 : 1 }),
  config: { weighting },
});

it('a write gets a receipt without the member that holds nearly all of the capped stake', async () => {
  await inWorld(withLargeHolder('capped'), async (world) => {
    await world.waitFor(() => NODES.every((id) => world.node(id).isReady), 60_000, 'the cluster is not founded');
    world.kill('a');
    const paid = await pay(world, 'd');
    expect(await proves(world, paid)).toBe(true);
    const record = listEpochs(world.node('d'));
    expect(verifyReceipt({ record, receipt: paid.certificate, write: PAYMENT }).tookEffect).toBe(true);
    expect(await proves(world, paid, '6')).toBe(false);
  });
});

/** A founding would wait for the member that starts late. */
function withoutFounding(weighting: string): WorldOptions {
  const { identity: _identity, reporting: _reporting, ...options } = withLargeHolder(weighting);
  return options;
}

it('members catch up from a snapshot that the holder of nearly all of the capped stake has not signed', async () => {
  const member = (id: string) => ({ weight: id === 'g' ? 100 : 1 });
  const options = { ...withoutFounding('capped'), nodes: [...NODES, 'e', 'f', 'g'], member, late: ['g'] };
  await inWorld(options, async (world) => {
    await payBehindTheBackOfD(world);
    expect(world.node('a').member.driver.lastStatus?.detail['checkpointIndex']).toBeGreaterThan(0);
    expect((await world.node('d').read('payment', PATIENTLY)).values).toEqual([toUtf8('later')]);
  });
});

it('an epoch is certified without the member that holds nearly all of the capped stake', async () => {
  const member = (id: string) => ({ publicKey: id, weight: id === 'a' ? 100 : 1 });
  await inWorld({ ...withoutFounding('capped'), member, late: ['a'] }, async (world) => {
    await world.waitFor(() => world.node('d').certificate !== null, 10_000, 'The epoch has no certificate.');
    expect(world.node('d').certificate?.signatures.map((one) => one.member)).toEqual(['b', 'c', 'd']);
  });
});
