import { sha256Hex } from '@hypersync/base';
import type { NodeId } from '@hypersync/interface';
import { ATTACKERS, type AttackerName } from '@hypersync/testkit/consensus';
import { describe, expect, it } from 'vitest';
import type { EventDescription } from '../../../src/telemetry/event-description.ts';
import { describeEvent } from '../../../src/telemetry/event-texts.ts';
import { simulatedKeys } from '../../../../../../test/world/machine.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../../test/world/world.ts';

const MECHANISMS = ['simple-bft', 'pbft', 'tendermint', 'hotstuff', 'proof-of-stake'];
/** The first leader, so its equivocation shows at once. */
const FAULTY = 'a';
const HONEST = ['b', 'c', 'd'];
const TIMEOUT = 60_000;

/**
 * Runs a scenario with one attacking member. `guilty` collects the members against which an honest member has reported
 * proof.
 */
async function underAttack(
  mechanisms: readonly string[],
  attack: AttackerName,
  scenario: (world: World, guilty: ReadonlySet<NodeId>) => Promise<void>,
  options: Partial<WorldOptions> = {},
): Promise<void> {
  const faulty = { [FAULTY]: ATTACKERS[attack].wrap };
  const member = (id: NodeId) => ({ publicKey: id });
  await inWorld({ mechanisms, nodes: [FAULTY, ...HONEST], faulty, member, ...options }, (world) => {
    const guilty = new Set<NodeId>();
    world.onEvent = (event) => {
      if (event.type === 'evidence' && event.report.provable) guilty.add(event.report.culprit);
    };
    return scenario(world, guilty);
  });
}

/** Commits one write through each honest member. */
async function write(world: World): Promise<void> {
  const options = { timeoutMs: TIMEOUT };
  await Promise.all(HONEST.map((id) => world.node(id).propose({ key: id, value: 'v' }, options)));
}

/** Ends the epoch and returns each honest member's next member list. */
async function nextMembers(world: World, mechanism: string): Promise<NodeId[][]> {
  const honest = HONEST.map((id) => world.node(id));
  await Promise.all(honest.slice(0, 2).map((node) => node.migration.start({ mechanism }, { timeoutMs: TIMEOUT })));
  expect(await world.notifier.until(() => honest.every((node) => node.epoch.number === 2), TIMEOUT)).toBe(true);
  return honest.map((node) => node.epoch.members.map(({ id }) => id));
}

describe.each(MECHANISMS)('%s', (mechanism) => {
  it('enters the next epoch without a convicted member, and keeps the proof', async () => {
    await underAttack([mechanism], 'double-voting', async (world, guilty) => {
      while (!guilty.has(FAULTY)) await write(world); // Equivocation needs something to vote on.
      await write(world); // The proof is now in the log.
      expect(await nextMembers(world, mechanism)).toEqual([HONEST, HONEST, HONEST]);
      await write(world);

      const { convictions } = world.node('b');
      for (const id of HONEST) expect(world.node(id).convictions).toEqual(convictions);
      const { offence, epoch, proof } = convictions[0]!;
      const read = (evidence: Uint8Array) =>
        world.installed.plugins.get(mechanism)!.readProof!(evidence, { ...proof!, epoch });
      const claim = read(proof!.evidence)!;
      expect([claim, read(proof!.evidence.subarray(1))]).toMatchObject([{ culprit: FAULTY, offence }, null]);
      const keys = simulatedKeys(world.simulation);
      const checks = claim.statements.map(({ message, signature }) => keys.verify(FAULTY, message, signature));
      expect(await Promise.all(checks)).toEqual([true, true]);
    });
  });
});

it('no member is added with the key of another, unless the mechanism signs nothing', () =>
  inWorld(
    { mechanisms: ['pbft', 'raft'], nodes: [FAULTY, ...HONEST], member: (id) => ({ publicKey: id }) },
    async (world) => {
      const { migration, epoch } = world.node('b');
      const members = [...epoch.members, { id: 'e', address: 'e:1', weight: 1, publicKey: 'a' }];
      await expect(migration.start({ mechanism: 'pbft', members })).rejects.toThrow('a and e have the same public key');
      expect((await migration.plan({ mechanism: 'raft', members })).problem).not.toContain('public key');
    },
  ));

it('a cluster at feature version 5 keeps no proof, because members of the release before would not', () =>
  underAttack(
    ['pbft'],
    'double-voting',
    async (world, guilty) => {
      while (!guilty.has(FAULTY)) await write(world);
      await write(world);
      await nextMembers(world, 'pbft');
      expect(world.node('b').convictions.map(({ member, proof }) => [member, proof])).toEqual([[FAULTY, undefined]]);
    },
    { featureVersion: 5 },
  ));

/** All these mechanisms check evidence in the same way, so one is enough. */
it('pbft removes no member because of false accusations', async () => {
  await underAttack(['pbft'], 'impersonating', async (world, guilty) => {
    await write(world);
    const members = await nextMembers(world, 'pbft');
    for (const next of members) expect(next).toEqual(expect.arrayContaining(HONEST));
    expect(HONEST.filter((id) => guilty.has(id))).toEqual([]);
  });
});

it('a conviction survives epochs, restarts and mechanisms, and readmission needs consent', async () => {
  await underAttack(['pbft', 'raft'], 'double-voting', async (world, guilty) => {
    const { members } = world.node('b').epoch;
    while (!guilty.has(FAULTY)) await write(world);
    await write(world);
    await nextMembers(world, 'pbft');
    const { convictions } = world.node('b');
    expect(convictions).toMatchObject([{ member: FAULTY, offence: expect.any(String), epoch: 1, publicKey: FAULTY }]);
    const verdict = `node "${FAULTY}", convicted of ${convictions[0]!.offence} in epoch 1`;

    const start = (id: NodeId) => world.node(id).migration.start({ mechanism: 'raft' }, { allowWeaker: true });
    await Promise.all(['b', 'c'].map(start));
    await world.waitFor(() => world.node('d').epoch.number === 3, TIMEOUT, 'd does not follow');
    const told: string[] = [];
    world.onEvent = (event) => {
      if (event.type === 'epoch') told.push(describeEvent(event).text);
    };
    await world.restart('d');
    expect([world.node('d').convictions, told]).toEqual([
      convictions,
      [`Epoch 3 started with mechanism "raft"; earlier convictions: ${verdict}`],
    ]);

    const { migration } = world.node('d');
    const consent = { kind: 'consent', losses: [`the exclusion of ${verdict}`] };
    const renamed = [...members.slice(1), { ...members[0]!, id: 'z' }];
    const rekeyed = members.map((member) => ({ ...member, publicKey: `new ${member.id}` }));
    for (const back of [renamed, rekeyed])
      expect((await migration.plan({ mechanism: 'raft', members: back })).move).toEqual(consent);
    await expect(migration.start({ mechanism: 'raft', members })).rejects.toMatchObject({ code: 'HS-2055' });
    await migration.start({ mechanism: 'raft', members }, { allowWeaker: true });
    await world.waitFor(() => world.node(FAULTY).epoch.number === 4, TIMEOUT, 'the convicted is not let in');
    expect(world.node(FAULTY).convictions).toEqual(convictions);
    expect((await migration.plan({ mechanism: 'raft' })).move).toEqual({ kind: 'direct' });
  });
});

it('each member reports a conviction and its slash once, as events of the audit log', () =>
  underAttack(
    ['pbft'],
    'double-voting',
    async (world) => {
      const told: EventDescription[] = [];
      world.onEvent = (event, host) => {
        if (host === 'd' && (event.type === 'convicted' || event.type === 'slashed')) told.push(describeEvent(event));
      };
      while (world.node('d').epoch.number === 1) await write(world);
      await Promise.all(['b', 'c'].map((id) => world.node(id).migration.start({ mechanism: 'pbft', governance: {} })));
      await world.waitFor(() => world.node('d').epoch.number === 3, TIMEOUT, 'd does not follow');
      const proofSha256 = sha256Hex(world.node('d').convictions[0]!.proof!.evidence);
      expect(told).toMatchObject([
        { id: 'member.convicted', facts: { member: FAULTY, epoch: 1, proofSha256 } },
        { id: 'stake.slashed', facts: { member: FAULTY, epoch: 1, amount: 500 } },
      ]);
    },
    { governance: {} },
  ));

it.for(['tendermint', 'proof-of-stake'])('a member that resumes from a snapshot of %s has the proof too', (mechanism) =>
  underAttack(
    [mechanism],
    'double-voting',
    async (world, guilty) => {
      while (!guilty.has(FAULTY)) await write(world);
      for (let i = 0; i < 6; i++) await write(world);
      await world.restart('d');
      await write(world);
      await nextMembers(world, mechanism);
      expect(world.node('d').convictions).toEqual(world.node('b').convictions);
      expect(world.node('d').convictions[0]?.proof).toBeDefined();
    },
    { shortLogs: true, geometry: { bytes: 1024, records: 8 } },
  ),
);
