// @module-tag slow
import { toUtf8 } from '@hypersync/base';
import { attestedStatement, encodeAttestations, WeightTable, type DecisionClaim } from '@hypersync/consensus-kit';
import { encodeWrite } from '@hypersync/kv-model';
import { expect, it } from 'vitest';
import { isDecided as hotstuff } from '../../../../mechanisms/hotstuff/src/decision.ts';
import { isDecided as pbft } from '../../../../mechanisms/pbft/src/decision.ts';
import { isDecided as proofOfStake } from '../../../../mechanisms/proof-of-stake/src/decision.ts';
import { isDecided as simpleBft } from '../../../../mechanisms/simple-bft/src/decision.ts';
import { isDecided as tendermint } from '../../../../mechanisms/tendermint/src/decision.ts';
import { FEATURE_VERSION, type Epoch } from '../../src/epoch/epoch.ts';
import { lastPeriods } from '../../src/epoch/epoch-history.ts';
import type { Committed } from '../../src/requests/calls.ts';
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
const TOPIC = 'attesting decisions';
const PATIENTLY = { timeoutMs: 60_000 };

const optionsFor = (mechanism: string): WorldOptions => ({
  mechanisms: [mechanism],
  nodes: NODES,
  featureVersion: FEATURE_VERSION,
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

it.each(Object.keys(VERIFIERS))(
  'under %s, a retry is certified after a snapshot, a restart of all members and a new epoch',
  async (mechanism) => {
    await inWorld(optionsFor(mechanism), async (world) => {
      await payBehindTheBackOfD(world);
      expect(await proves(world, await pay(world, 'd'))).toBe(true);

      await Promise.all(NODES.map((id) => world.restart(id)));
      const retried = await pay(world, 'b');
      expect(await proves(world, retried)).toBe(true);
      expect(await proves(world, retried, '6')).toBe(false);
      expect(await proves(world, { ...retried, position: { ...retried.position, epoch: 2 } })).toBe(false);

      await world.migrate({ mechanism, store: { historyRevisions: 1000 } }, PATIENTLY);
      expect(await proves(world, await pay(world, 'a'))).toBe(true);
      expect((await world.node('a').read('payment', PATIENTLY)).values).toEqual([toUtf8('later')]);
    });
  },
);

it('a write is certified although its voters hold less than two thirds of the recorded weight', async () => {
  const member = (id: string) => ({ weight: id === 'a' ? 4000 : 1000 });
  const options = { ...optionsFor('proof-of-stake'), nodes: [...NODES, 'e', 'f'], member };
  await inWorld({ ...options, config: { weighting: 'capped' } }, async (world) => {
    await world.node('d').readBarrier(PATIENTLY);
    world.kill('a');
    expect(await proves(world, await pay(world, 'd'))).toBe(true);
  });
});

const withLargeHolder = (weighting: string): WorldOptions => ({
  ...optionsFor('proof-of-stake'),
  member: (id) => ({ weight: id === 'a' ? 100 : 1 }),
  config: { weighting },
});

/** Returns the payment as attested by these members. */
async function attestedBy(world: World, paid: Committed, signers: readonly string[]): Promise<Committed> {
  const statement = attestedStatement(1, new WeightTable(world.node('d').epoch.members), decided('5'));
  const sign = async (id: string) => [id, await world.node(id).member.deps.keys.sign(id, statement)] as const;
  return { ...paid, certificate: encodeAttestations(new Map(await Promise.all(signers.map(sign)))) };
}

it('a write is certified without the member that holds nearly all of the capped stake', async () => {
  await inWorld(withLargeHolder('capped'), async (world) => {
    await world.node('d').readBarrier(PATIENTLY);
    world.kill('a');
    const paid = await pay(world, 'd');
    expect(await proves(world, paid)).toBe(true);
    expect(await proves(world, paid, '6')).toBe(false);
  });
});

it.each([
  ['capped', 5, 'votes', [false, true, false]],
  ['capped', 4, 'votes or of the stake', [true, true, false]],
  ['stake', 5, 'stake', [true, false, false]],
])(
  'with the weighting %s at feature version %i, an attestation needs a third of the %s',
  async (weighting, featureVersion, _, expected) => {
    await inWorld({ ...withLargeHolder(weighting), featureVersion }, async (world) => {
      const paid = await pay(world, 'd');
      const isProof = async (signers: string[]) => proves(world, await attestedBy(world, paid, signers));
      expect(await Promise.all([['a'], ['b', 'c'], ['b']].map(isProof))).toEqual(expected);
    });
  },
);

it('a finality proof that the holder of nearly all of the capped stake has made alone proves nothing', async () => {
  await inWorld(withLargeHolder('stake'), async (world) => {
    await world.node('a').readBarrier(PATIENTLY);
    for (const id of ['b', 'c', 'd']) world.kill(id);
    const { certificate } = await pay(world, 'a');
    const { epoch, member } = world.node('a');
    const verify: DecisionClaim['verify'] = (...signed) => member.deps.keys.verify(...signed);
    const claim = { epoch: 1, members: epoch.members, value: decided('5'), certificate, verify };
    const capped = { ...member.genesis, epoch: { ...epoch, config: { weighting: 'capped' } } };
    expect(certificate[0]).not.toBe(0);
    expect(await proofOfStake(claim, epoch.config)).toBe(true);
    expect(await proofOfStake(claim, lastPeriods(capped, 1)[0]!.config)).toBe(false);
  });
});

it('members catch up from a snapshot that the holder of nearly all of the capped stake has not signed', async () => {
  const member = (id: string) => ({ weight: id === 'g' ? 100 : 1 });
  const options = { ...withLargeHolder('capped'), nodes: [...NODES, 'e', 'f', 'g'], member, late: ['g'] };
  await inWorld(options, async (world) => {
    await payBehindTheBackOfD(world);
    expect(world.node('a').member.driver.lastStatus?.detail['checkpointIndex']).toBeGreaterThan(0);
    expect((await world.node('d').read('payment', PATIENTLY)).values).toEqual([toUtf8('later')]);
  });
});

it('an attestation includes the large holder if it answers, so that a verifier needs no settings', async () => {
  await inWorld(withLargeHolder('capped'), async (world) => {
    await payBehindTheBackOfD(world);
    const { epoch, member } = world.node('a');
    const signature = await member.deps.keys.sign(
      'a',
      attestedStatement(1, new WeightTable(epoch.members), decided('5')),
    );
    world.node('a').peerCalls.serve(TOPIC, () => new Promise((resolve) => setTimeout(() => resolve(signature), 1000)));
    const { certificate } = await pay(world, 'd');
    const verify: DecisionClaim['verify'] = (...signed) => member.deps.keys.verify(...signed);
    expect(certificate[0]).toBe(0);
    expect(await proofOfStake({ epoch: 1, members: epoch.members, value: decided('5'), certificate, verify })).toBe(
      true,
    );
  });
});

it('a write waits for valid signatures, and is certified by the next epoch if that comes first', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    await payBehindTheBackOfD(world);
    for (const id of NODES) world.node(id).peerCalls.serve(TOPIC, async () => new Uint8Array(64));
    await expect(pay(world, 'd', { timeoutMs: 5000 })).rejects.toThrow(/has been decided, but too few/);

    const paying = pay(world, 'd');
    await world.migrate({ mechanism: 'pbft', store: { historyRevisions: 1000 } }, {});
    expect((await paying).position.epoch).toBe(2);
    expect(await proves(world, await paying)).toBe(true);
  });
});

it('one member can neither certify a value alone nor have an unknown write attested', async () => {
  await inWorld(optionsFor('pbft'), async (world) => {
    const paid = await pay(world, 'a');
    const { epoch, member, peerCalls } = world.node('a');
    const signature = await member.deps.keys.sign(
      'a',
      attestedStatement(1, new WeightTable(epoch.members), decided('6')),
    );
    for (const signers of [['a'], ['a', 'b'], ['a', 'z']]) {
      const certificate = encodeAttestations(new Map(signers.map((id) => [id, signature])));
      expect(await proves(world, { ...paid, certificate }, '6')).toBe(false);
    }
    const request = (session: number) => Uint8Array.of(1, session, 1, decided('5').length, ...decided('5'));
    expect(await peerCalls.call('b', TOPIC, request(7))).toHaveLength(64);
    await expect(peerCalls.call('b', TOPIC, request(8))).rejects.toThrow(/does not know that decision/);
  });
});

it('an epoch is certified without the member that holds nearly all of the capped stake', async () => {
  const member = (id: string) => ({ publicKey: id, weight: id === 'a' ? 100 : 1 });
  await inWorld({ ...withLargeHolder('capped'), member, late: ['a'] }, async (world) => {
    await world.waitFor(() => world.node('d').certificate !== null, 10_000, 'The epoch has no certificate.');
    expect(world.node('d').certificate?.signatures.map((one) => one.member)).toEqual(['b', 'c', 'd']);
  });
});
