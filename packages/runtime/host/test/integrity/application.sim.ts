import type { CommandContext, RulesContext, StateMachine } from '@hypersync/state';
import { describe, expect, it } from 'vitest';
import { PATIENCE_MS } from '../../../../../test/world/store-cluster.ts';
import { inWorld, type World, type WorldOptions } from '../../../../../test/world/world.ts';
import { checkedCluster, eventually, recordFindings, sleep, valueAt } from './scenario.ts';

const PATIENT = { timeoutMs: PATIENCE_MS };
const THREE = ['a', 'b', 'c'];
const text = (bytes: Uint8Array | null) => Buffer.from(bytes ?? []).toString();

/** Adds numbers, and from version 2 on takes a fee. Its snapshots name their version. */
class Sum implements StateMachine {
  ruleVersions = [1];
  sum = 0;
  /** Runs after the sum has changed. */
  mistake: (amount: number) => void = () => {};

  apply(command: Uint8Array, { version }: CommandContext) {
    const amount = Number(text(command));
    this.sum += amount - (version - 1);
    this.mistake(amount);
    return this.read()[0]!;
  }
  read = () => [Buffer.from(String(this.sum))];
  snapshot = ({ version }: RulesContext) => Buffer.from(`${version} ${this.sum}`);
  restore(snapshot: Uint8Array, { version }: RulesContext) {
    const [written, sum] = text(snapshot).split(' ').map(Number);
    if (written !== version) throw new RangeError(`The snapshot has version ${written}.`);
    this.sum = sum!;
  }
}

/** Another application with the same methods. */
class Billing {
  apply(this: Sum, command: Uint8Array, context: CommandContext) {
    return Sum.prototype.apply.call(this, command, context);
  }
  restore(this: Sum, snapshot: Uint8Array, context: RulesContext) {
    Sum.prototype.restore.call(this, snapshot, context);
  }
}

interface Application {
  readonly world: World;
  /** The object that each member runs. */
  readonly machines: Record<string, Sum>;
  /** Changes the code with which a member starts from now on. */
  readonly code: Record<string, (machine: Sum) => void>;
  readonly add: (id: string, amount: number) => Promise<string>;
  readonly sums: () => Promise<unknown[]>;
}

async function withSums(options: Partial<WorldOptions>, scenario: (application: Application) => Promise<void>) {
  const [machines, code]: [Application['machines'], Application['code']] = [{}, {}];
  const machine = (id: string) => {
    const sum = (machines[id] = new Sum());
    code[id]?.(sum);
    return sum;
  };
  // No checkpoint is due by the number of commands, unless the options bring a geometry.
  const { geometry: _small, ...cluster } = checkedCluster('raft', 'pbft');
  const all = { ...cluster, nodes: THREE, machine, ...options };
  await inWorld(all, (world) => {
    world.oracle.allowDamage();
    world.oracle.allowApplicationFaults();
    const add = async (id: string, amount: number) => text((await world.node(id).propose(`${amount}`, PATIENT)).answer);
    return scenario({
      world,
      machines,
      code,
      add,
      sums: () => Promise.all(all.nodes.map((id) => valueAt(world, id, ''))),
    });
  });
}

const problemsOf = (world: World, id: string) => world.node(id).integrity.report.damage.map(({ problem }) => problem);
const expectNoRead = (world: World, id: string) =>
  expect(world.node(id).read('', { timeoutMs: 2000 })).rejects.toThrow();

describe.each([5, 6])('at feature version %i', (featureVersion) => {
  it('a command that has failed halfway takes effect once', () =>
    withSums({ featureVersion }, async ({ machines, add, sums }) => {
      await add('a', 100);
      await sums();
      machines['c']!.mistake = () => {
        machines['c']!.mistake = () => {};
        throw new Error('once');
      };
      expect(await add('c', 5)).toBe('105');
      expect(await sums()).toEqual(['105', '105', '105']);
    }));

  it('a command that keeps failing stops the member with its error, until the code is fixed', () =>
    withSums({ featureVersion }, async ({ world, machines, add, sums }) => {
      const cause = new TypeError('always');
      await add('a', 100);
      machines['c']!.mistake = (amount) => {
        if (amount === 5) throw cause;
      };
      await add('a', 5);
      expect(await world.node('c').fatalError).toMatchObject({ code: 'HS-2064', cause });
      await expectNoRead(world, 'c');
      await world.restart('c');
      expect(await sums()).toEqual(['105', '105', '105']);
    }));

  it('a member that differs on a quiet cluster stops within ten seconds, and repairs itself', () =>
    withSums({ featureVersion }, async ({ world, machines, add, sums }) => {
      const findings = recordFindings(world);
      await add('a', 100);
      await sleep(60_000);
      machines['c']!.sum++;
      await eventually(() => !world.node('c').isReady, 10_000);
      expect(await sums()).toEqual(['100', '100', '100']);
      expect(findings).toEqual(['c found divergence', 'c repaired divergence']);
    }));

  it('a member that differs takes the state of the majority across a migration', () =>
    withSums({ featureVersion, nodes: [...THREE, 'd'] }, async ({ world, machines, add, sums }) => {
      await add('a', 100);
      await sums();
      // The change comes after the preflight has compared the states.
      world.onEvent = (event) => {
        if (event.type === 'sealed' && event.node === 'c') machines['c']!.sum++;
      };
      await world.migrate({ mechanism: 'pbft' }, PATIENT);
      await sleep(10_000);
      expect(await sums()).toEqual(['100', '100', '100', '100']);
    }));
});

/** Gives a state machine an asynchronous stream. With `isLate`, the stream reads the state only after its delay. */
function streaming(sum: Sum, delayMs: number, isLate = false): StateMachine {
  const stream = async function* (context: RulesContext, snapshot: Uint8Array) {
    await sleep(delayMs);
    yield isLate ? sum.snapshot(context) : snapshot;
  };
  return Object.assign(sum, {
    snapshotChunks: (context: RulesContext) => stream(context, sum.snapshot(context)),
    restoreChunks: async (chunks: AsyncIterable<Uint8Array>, context: RulesContext) =>
      sum.restore(Buffer.concat(await Array.fromAsync(chunks)), context),
  });
}

it('a member with a large state stops within ten seconds of a command whose result hides the difference', () => {
  const machine = (id: string) => {
    const sum = new Sum();
    sum.mistake = (amount) => void (sum.sum += Number(id === 'c' && amount === 7));
    const apply = (command: Uint8Array, context: CommandContext) => (
      Sum.prototype.apply.call(sum, command, context),
      null
    );
    return Object.assign(streaming(sum, 1000), { apply });
  };
  return withSums({ machine }, async ({ world, add, sums }) => {
    await add('a', 100);
    await sleep(20_000);
    await add('a', 7);
    await eventually(() => !world.node('c').isReady, 10_000);
    expect(await sums()).toEqual(['107', '107', '107']);
  });
});

it('an asynchronous snapshot that reads the state late still has the state of its position', () =>
  withSums({ machine: () => streaming(new Sum(), 100, true) }, async ({ world, add, sums }) => {
    const findings = recordFindings(world);
    for (let i = 0; i < 150; i++) await Promise.all([add('a', 1), sleep(40)]);
    for (const id of THREE) await world.restart(id);
    expect([await sums(), findings]).toEqual([['150', '150', '150'], []]);
  }));

it('a slow asynchronous snapshot holds a command back for only a moment', () =>
  withSums({ machine: () => streaming(new Sum(), 8000) }, async ({ world, add }) => {
    await add('a', 1);
    for (let i = 0; i < 100; i++) await Promise.all([world.node('a').propose('1', { timeoutMs: 4000 }), sleep(200)]);
    expect(await add('a', 1)).toBe('102');
  }));

it('the alarm names the first command that differed, and the repair does not replay it', () =>
  withSums({}, async ({ world, machines, add, sums }) => {
    const alarms: string[] = [];
    world.onEvent = (event) => {
      if (event.type === 'state-damaged') alarms.push(event.finding.problem);
    };
    machines['c']!.mistake = (amount) => void (machines['c']!.sum += Number(amount === 70));
    for (let amount = 1; amount <= 100; amount++) await add('a', amount);
    await sleep(10_000);
    expect(world.node('c').integrity.report.repaired.divergence).toBe(1);
    expect(await sums()).toEqual(['5050', '5050', '5050']);
    expect(alarms).toEqual([expect.stringContaining('From command 70 of epoch 1 on')]);
  }));

it('a member whose rules have changed without a version gives no wrong answer once it has been found', () =>
  withSums({}, async ({ world, machines, add }) => {
    machines['c']!.mistake = () => {
      machines['c']!.sum--;
    };
    await add('a', 1);
    await eventually(() => world.node('c').integrity.report.repaired.divergence === 1);
    for (let sum = 3; sum < 12; sum += 2) {
      await add('a', 1);
      expect(await valueAt(world, 'c', '').catch(() => `${sum - 1}`)).toBe(`${sum - 1}`);
      expect(await add('c', 1).catch(() => `${sum}`)).toBe(`${sum}`);
      await eventually(() => world.node('c').isReady);
    }
  }));

describe('without a majority for one state', () => {
  const geometry = { bytes: 2048, records: 6 };

  it('members that all differ stop, nobody repairs, and corrected code replays from a confirmed state', () =>
    withSums({ geometry }, async ({ world, machines, add, sums }) => {
      for (let i = 0; i < 8; i++) await add('a', 1);
      await sleep(1000);
      THREE.forEach((id, i) => (machines[id]!.mistake = () => void (machines[id]!.sum += i + 1)));
      await Promise.allSettled(Array.from({ length: 12 }, () => add('a', 1)));
      await sleep(10_000);
      expect(THREE.map((id) => world.node(id).isReady)).toEqual([false, false, false]);
      expect(problemsOf(world, 'a')).toEqual([expect.stringContaining('no majority says which is right')]);
      expect(new Set(THREE.map((id) => machines[id]!.sum)).size).toBe(3);
      for (const id of THREE) await world.restart(id);
      expect(await sums()).toEqual(['20', '20', '20']);
    }));

  it('a member that has missed the start of the epoch decides a dispute', () =>
    withSums({ geometry }, async ({ world, machines, add, sums }) => {
      await sums();
      world.kill('c');
      await add('a', 1);
      await world.node('a').migration.start({ mechanism: 'raft' });
      await add('b', 1);
      for (const id of ['a', 'b']) await world.restart(id);
      for (let i = 0; i < 38; i++) await add('a', 1);
      await sleep(1000);
      machines['a']!.sum += 1000;
      await Promise.allSettled(Array.from({ length: 12 }, () => add('b', 1)));
      await sleep(60_000);
      await world.restart('c');
      await eventually(() => world.node('a').integrity.report.repaired.divergence === 1, 60_000);
      expect(await sums()).toEqual(['52', '52', '52']);
    }));

  it('two members that differ answer no read, start no epoch, and pass on nothing even after a restart', () =>
    withSums({ geometry }, async ({ world, machines, add, sums }) => {
      for (let i = 0; i < 8; i++) await add('a', 1);
      await sleep(1000);
      const leader = world.node('a').leader!;
      const [away, healthy] = THREE.filter((id) => id !== leader) as [string, string];
      world.kill(away);
      machines[leader]!.sum += 1000;
      await Promise.allSettled(Array.from({ length: 60 }, (_, i) => sleep(20 * i).then(() => add(healthy, 1))));
      await sleep(10_000);
      for (const id of [leader, healthy]) await expectNoRead(world, id);
      expect((await world.node(healthy).migration.plan({ mechanism: 'raft' })).problem).toContain('no majority');

      world.kill(healthy);
      await world.restart(leader);
      await sleep(30_000);
      await world.restart(away);
      await sleep(30_000);
      expect(machines[away]!.sum).toBe(68);
      await world.restart(healthy);
      await eventually(() => world.node(leader).integrity.report.repaired.divergence === 1);
      expect(await sums()).toEqual(['68', '68', '68']);
    }));
});

describe.each(['raft', 'pbft'])('new rules under %s', (mechanism) => {
  const nodes = [...THREE, 'd'];
  const versionsAt = (world: World) => nodes.map((id) => world.node(id).epoch.application?.version);

  it('apply once every member has them, and neither old commands nor old code return', () =>
    withSums({ mechanisms: [mechanism], nodes }, async ({ world, code, add, sums }) => {
      const deploy = (id: string, ...versions: number[]) => {
        code[id] = (machine) => (machine.ruleVersions = versions);
        return world.restart(id);
      };
      for (const id of THREE) {
        await deploy(id, 1, 2);
        await add(id, 10);
      }
      await sleep(10_000);
      expect(versionsAt(world)).toEqual([1, 1, 1, 1]);
      await deploy('d', 1, 2);
      await eventually(() => versionsAt(world).every((version) => version === 2));
      expect(await add('a', 10)).toBe('39');

      await expect(deploy('d', 1)).rejects.toMatchObject({ code: 'HS-2065' });
      for (const id of nodes.toReversed()) await deploy(id, 2);
      expect(await sums()).toEqual(['39', '39', '39', '39']);
    }));

  it.each([
    ['throws', () => JSON.parse('{') as number],
    ['loses the state', () => 0],
  ])('wait while their restore %s, and the cluster serves under the old ones', (_, restored) =>
    withSums({ mechanisms: [mechanism], nodes }, async ({ world, code, add, sums }) => {
      const failures: string[] = [];
      world.onEvent = (event) => {
        if (event.type === 'migration-failed') failures.push(event.error.message);
      };
      await add('a', 100);
      for (const id of nodes) {
        code[id] = (machine) => {
          const restore = machine.restore.bind(machine);
          machine.ruleVersions = [1, 2];
          machine.restore = (bytes, rules) =>
            rules.version === 1 ? restore(bytes, rules) : (machine.sum = restored());
        };
        await world.restart(id);
        await sums();
      }
      await sleep(20_000);
      expect(failures[0]).toContain("The application's restore()");
      expect(await add('a', 10)).toBe('110');
      for (const id of nodes) {
        code[id] = (machine) => (machine.ruleVersions = [1, 2]);
        await world.restart(id);
      }
      await eventually(() => versionsAt(world).every((version) => version === 2), 100_000);
      expect(await sums()).toEqual(['110', '110', '110', '110']);
    }),
  );

  it.each(['crash a while later', 'stop at once'])(
    'that lack a version change no old command if all members %s',
    (end) =>
      withSums({ mechanisms: [mechanism], nodes }, async ({ world, code, add, sums }) => {
        await add('a', 100);
        if (end === 'stop at once') await sums().then(() => Promise.all(nodes.map((id) => world.node(id).stop())));
        else await sleep(6000);
        for (const id of nodes) world.kill(id);
        for (const id of nodes) {
          code[id] = (machine) =>
            (machine.mistake = () => {
              machine.sum--;
            });
          await world.restart(id);
        }
        expect(await sums()).toEqual(['100', '100', '100', '100']);
        expect((await world.node('a').propose('1', PATIENT)).position).toMatchObject({ index: 2 });
      }),
  );
});

describe.each(['raft', 'pbft'])('founders with different code under %s', (mechanism) => {
  const nodes = [...THREE, 'd'];
  const newer = (machine: Sum) => (machine.ruleVersions = [1, 2]);

  it('a late one with newer rules takes those of the cluster, which then rises', () =>
    withSums({ mechanisms: [mechanism], nodes, late: ['d'], identity: {} }, async ({ world, code, add, sums }) => {
      await add('a', 100);
      for (const id of nodes) code[id] = newer;
      for (const id of nodes) await world.restart(id);
      await eventually(() => nodes.every((id) => world.node(id).epoch.application?.version === 2), 60_000);
      expect(await sums()).toEqual(['100', '100', '100', '100']);
    }));

  it('two halves that have no quorum by themselves start with the older rules', () =>
    withSums({ mechanisms: [mechanism], nodes, late: ['c', 'd'], identity: {} }, async ({ world, code, add, sums }) => {
      for (const id of ['c', 'd']) {
        code[id] = newer;
        await world.restart(id);
      }
      expect(await add('d', 100)).toBe('100');
      await world.restart('d');
      expect(await sums()).toEqual(['100', '100', '100', '100']);
    }));

  it.each([
    ['lacks the rules of the cluster', (machine: Sum) => Object.assign(machine, { ruleVersions: [2] })],
    [
      'runs another application',
      (machine: Sum) => Object.assign(Object.setPrototypeOf(machine, Billing.prototype), { sum: 7 }),
    ],
  ])('a late one that %s stops without any of the state, and joins with the right code', (_, wrong) =>
    withSums(
      { mechanisms: [mechanism], nodes, late: ['d'], identity: {} },
      async ({ world, machines, code, add, sums }) => {
        await add('a', 100);
        await sleep(6000);
        code['d'] = wrong;
        await world.restart('d');
        expect(await world.node('d').fatalError).toMatchObject({ code: 'HS-2065' });
        expect(machines['d']!.sum).toBeLessThan(100);
        delete code['d'];
        await world.restart('d');
        expect(await sums()).toEqual(['100', '100', '100', '100']);
      },
    ),
  );

  it('one with other settings gets none of the state, and is no witness against it', () => {
    const options = { mechanisms: [mechanism], nodes, late: ['d'], identity: {} };
    return withSums(options, async ({ world, machines, code, add }) => {
      const findings = recordFindings(world);
      await add('a', 100);
      code['d'] = (machine) => (machine.sum = 7);
      world.host('d').file = { ...world.host('d').file, peers: nodes.toReversed().concat('e') };
      await world.restart('d');
      await sleep(30_000);
      expect([machines['d']!.sum, findings]).toEqual([7, []]);
    });
  });
});

it('a founder of another application stops no other founder, not even one that is still fetching its epoch', () =>
  withSums({ late: THREE, identity: {} }, async ({ world, code, add }) => {
    const reported: string[] = [];
    world.onEvent = (event) => {
      if (event.type === 'node-failed' && event.node !== 'a') reported.push(event.error.message);
    };
    code['a'] = (machine) => Object.setPrototypeOf(machine, Billing.prototype);
    for (const id of ['a', 'b']) await world.restart(id);
    await eventually(() => reported.length > 0);
    // The next download of b from a ends after b and c have founded the cluster.
    world.network.impair('b', 'a', { delayMs: 2000 });
    await sleep(1000);
    await world.restart('c');
    expect(await world.node('a').fatalError).toMatchObject({ code: 'HS-2065' });
    await sleep(10_000);
    expect(await add('b', 100)).toBe('100');
    for (const message of reported) expect(message).toMatch(/^Node "a" would found .* "Billing"/);
  }));

it('a checkpoint that repeats the confirmed one is served at once', () =>
  withSums({}, async ({ world, add, sums }) => {
    await add('a', 100);
    await sums();
    await sleep(10_000);
    const { integrity, member } = world.node('a');
    integrity.checkpointRequests.ask(member);
    await sleep(300);
    const [before, repeated] = world.node('a').checkpoints.slice(-2);
    expect(repeated).toMatchObject({ index: before!.index + 1, head: before!.head });
    expect(integrity.observer.mayServe(repeated!.head.hash)).toBe(true);
  }));

it('an answer is not confirmed by the state that has replaced its own', () =>
  withSums({}, async ({ world, add, sums }) => {
    await add('a', 100);
    await sums();
    const { integrity, member } = world.node('a');
    const { machine } = member.state;
    integrity.safeguard.startProbation();
    await integrity.safeguard.confirm(member, null);
    await add('a', 1);
    const confirming = integrity.safeguard.confirm(member, null);
    machine.restore(machine.snapshot());
    await expect(confirming).rejects.toMatchObject({ code: 'HS-2059' });
  }));

it('members whose restore loses the state serve nothing, even if they agree', () =>
  withSums({}, async ({ world, code, add, sums }) => {
    await add('a', 100);
    await sleep(6000);
    for (const id of THREE) world.kill(id);
    for (const id of THREE) {
      code[id] = (machine) => (machine.restore = () => {});
      await expect(world.restart(id)).rejects.toMatchObject({ code: 'HS-2064' });
      delete code[id];
    }
    for (const id of THREE) await world.restart(id);
    expect(await sums()).toEqual(['100', '100', '100']);
  }));

it('feature version 5 refuses keys and new rules, and both work once it is raised', () =>
  withSums({ featureVersion: 5 }, async ({ world, code, add, sums }) => {
    const advice = { code: 'HS-2019', hint: expect.stringContaining('feature-version raise') };
    const refusals: unknown[] = [];
    world.onEvent = (event) => {
      if (event.type === 'migration-failed') refusals.push(event.error);
    };
    await add('a', 10);
    await expect(world.node('a').propose({ key: 'k', value: '1' })).rejects.toMatchObject(advice);
    for (const id of THREE) {
      code[id] = (machine) => (machine.ruleVersions = [1, 2]);
      await world.restart(id);
    }
    await eventually(() => refusals.length > 0);
    expect([refusals[0], await add('a', 10)]).toMatchObject([advice, '20']);

    await world.migrate({ mechanism: 'raft', featureVersion: 6 }, PATIENT);
    await eventually(() => world.node('a').epoch.application?.version === 2);
    await world.node('a').propose({ key: 'k', value: '10' }, PATIENT);
    expect(await sums()).toEqual(['29', '29', '29']);
  }));

it('a delete, a conditional write and an object as a value are refused', () =>
  withSums({}, async ({ world, sums }) => {
    const node = world.node('a');
    await expect(node.propose({ key: 'k', value: null })).rejects.toMatchObject({ code: 'HS-2019' });
    await expect(node.propose({ key: 'k', value: '1', expected: null })).rejects.toMatchObject({ code: 'HS-2019' });
    await expect(node.propose({ key: 'k', value: { a: 1 } as never })).rejects.toMatchObject({ code: 'HS-2406' });
    const buffer = Buffer.from('7');
    const proposed = node.propose(buffer, PATIENT);
    buffer.write('9');
    await proposed;
    expect(await sums()).toEqual(['7', '7', '7']);
  }));
