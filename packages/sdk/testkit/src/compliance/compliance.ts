import assert from 'node:assert/strict';
import { assertOptions } from '@hypersync/base/options';
import { formatsOf, type Guarantee } from '@hypersync/interface';
import { descriptorProblem } from '@hypersync/manifest/descriptor';
import { KeyedCluster } from '../clusters/keyed-cluster.ts';
import { featuresAt, formatAt } from '../feature-version.ts';
import type { SimulationReport } from '../simulator/options.ts';
import { simulate } from '../simulator/simulate.ts';
import { commandFor, describe, it } from '../test-runner.ts';
import { checkAccountability } from './accountability.ts';
import { BAD_NETWORK, possibleFaults, RESTARTS, sizesOf, sizeWithFaulty, smallestSize } from './campaign.ts';
import { capture, type Captured } from './captured.ts';
import { costProblem } from './cost.ts';
import { descriptorProblems } from './descriptor-rules.ts';
import { foundersOf, keyedTests } from './keyed.ts';
import { checkLineageHistory } from './lineage-history.ts';
import {
  cloneProblem,
  fingerprintProblem,
  garbageProblem,
  imageProblem,
  observerProblem,
  strayCompletionProblem,
} from './state-checks.ts';
import { COMPLIANCE_OPTIONS, attackersOf, scaled, seedsOf, simulationOf, type ComplianceOptions } from './options.ts';

export type { ComplianceOptions } from './options.ts';

/**
 * Registers the tests that every mechanism must pass, with `node --test` or Vitest. The package README lists them. Call
 * it at the top level of a test file. The runs use virtual time, and take a few seconds of CPU time by default.
 */
export function mechanismCompliance<G extends Guarantee>(options: ComplianceOptions<G>): void {
  assertOptions('mechanismCompliance', options, COMPLIANCE_OPTIONS);
  const { plugin } = options;
  describe(`${plugin.descriptor.id} compliance`, () => {
    const malformed = descriptorProblem(plugin.descriptor);
    // The descriptor selects the other tests, so none of them can run if the descriptor is malformed.
    if (malformed !== null)
      return it('has a valid descriptor', () => assert.fail(`The descriptor is invalid: ${malformed.message}`));
    staticTests(options);
    stateTests(options);
    runTests(options);
    if (plugin.descriptor.faults.model === 'byzantine') attackTests(options);
    if (plugin.descriptor.capabilities.evidence && plugin.descriptor.guarantee === 'total-order') evidenceTest(options);
    if (plugin.descriptor.capabilities.snapshot === 'log') snapshotTest(options);
    if (plugin.descriptor.capabilities.stop !== 'none') sealTest(options);
    if (plugin.heritage !== undefined) heritageTest(options);
    const { keyed, continues } = plugin.descriptor.capabilities;
    if (keyed !== undefined) keyedTests(options);
    if (keyed !== undefined && continues !== undefined) lineageTests(options);
  });
}

/**
 * Halves the number of runs for Byzantine mechanisms. Their runs are slower, and each attacker adds runs of its own.
 */
function runsOf(options: ComplianceOptions, usual: number): number {
  return options.plugin.descriptor.faults.model === 'byzantine' ? usual / 2 : usual;
}

/**
 * Undoes the halved duration of the short form. Some runs need the time to make progress under faults, to expose an
 * attacker, or for an absence to outlast the retained log.
 */
function atFullDuration<G extends Guarantee>(options: ComplianceOptions<G>): ComplianceOptions<G> {
  return { ...options, short: false };
}

function staticTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  const { plugin } = options;

  it('has a valid descriptor that is the same on the plugin and its instances', () => {
    assert.deepEqual(descriptorProblems(plugin.descriptor), []);
    const members = ['n1', 'n2', 'n3', 'n4']
      .slice(0, Math.max(1, smallestSize(options)))
      .map((id) => ({ id, weight: 1 }));
    const init = { self: 'n1', members, epoch: 1, seed: 1, now: 0, config: options.config ?? {}, applied: 0 };
    const instance = plugin.create({ ...init, ...featuresAt(), ...formatAt(plugin.descriptor) }, new Map());
    assert.deepEqual(instance.descriptor, plugin.descriptor);
  });

  it('accepts a valid configuration and names the key in an invalid one', () => {
    assert.deepEqual(plugin.validateConfig(options.config ?? {}, smallestSize(options)), []);
    for (const bad of [{ 'no-such-key': 1 }, ...(options.badConfigs ?? [])]) {
      const problems = plugin.validateConfig(bad, smallestSize(options));
      assert.ok(problems.length > 0, `validateConfig accepted ${JSON.stringify(bad)}.`);
      for (const { key, allowed, reason } of problems)
        assert.ok(
          typeof key === 'string' && allowed !== '' && reason !== '',
          'A problem lacks its key, allowed values or reason.',
        );
    }
  });
}

function stateTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  const { plugin } = options;
  let shared: Captured<G> | null = null;
  const captured = (): Captured<G> => (shared ??= capture(options, smallestSize(options), 11));

  it('has clones that are independent and behave identically', () => {
    assertNoProblem(cloneProblem(captured()));
  });

  it('has a fingerprint that covers all state that affects later behaviour', () => {
    assertNoProblem(fingerprintProblem(captured()));
  });

  it('is not modified by status, fingerprint, nextDeadline or clone', () => {
    assertNoProblem(observerProblem(captured()));
  });

  it('never throws on malformed messages, and never delivers or resolves because of random bytes', () => {
    assertNoProblem(garbageProblem(plugin, captured()));
  });

  it('rejects or tolerates a corrupt record on disk', () => {
    assertNoProblem(imageProblem(plugin, captured()));
  });

  it('ignores completions that it did not request', () => {
    assertNoProblem(strayCompletionProblem(captured()));
  });
}

function runTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  const [size] = sizesOf(options);
  const formats = formatsOf(options.plugin.descriptor);

  it('is deterministic: the same seed gives the same trace', () => {
    const traceOf = (seed: number): string => {
      const base = { ...simulationOf(options, size!, seed), format: formats.max };
      return simulate({ ...base, duration: scaled(options, base.duration!), replay: replayOf('deterministic') }).hash;
    };
    const first = traceOf(3);
    assert.equal(traceOf(3), first, 'Two runs with the same seed have different traces.');
    assert.notEqual(traceOf(4), first, 'Two runs with different seeds have the same trace.');
  });

  it('makes progress without faults, also at its minimum cluster size and in each of its formats', () => {
    const { minNodes } = options.plugin.descriptor.faults;
    const runs = [...new Set([minNodes, size!])].map((nodes) => ({ nodes, format: formats.max }));
    for (let format = formats.min; format < formats.max; format++) runs.push({ nodes: size!, format });
    for (const { nodes, format } of runs) {
      const base = simulationOf(options, nodes, 2);
      const report = simulate({ ...base, format, faults: 'none', replay: replayOf('progress') });
      assert.ok(report.acknowledged > 10, `${nodes} nodes acknowledged only ${report.acknowledged} writes.`);
      const limit = options.progressWithin ?? 20_000_000;
      assert.ok(report.recovery <= limit, `${nodes} nodes needed ${report.recovery} us to converge, over ${limit} us.`);
    }
  });

  it('survives restarts of one node and of all nodes from durable state', () => {
    const reports = seedsOf(options.short ? 2 : (options.restarts ?? runsOf(options, 10))).map((seed) =>
      simulate({ ...simulationOf(options, size!, seed), faults: RESTARTS[seed % 2]!, replay: replayOf('restarts') }),
    );
    const lost = reports.reduce((sum, report) => sum + report.faults['lost-writes'], 0);
    const isFullSample = reports.length >= (options.short ? 2 : 5);
    if (isFullSample) assert.ok(lost > 0, 'No crash lost an unflushed write.');
  });

  it('keeps its guarantee under faults and recovers when they end', () => {
    const reports: SimulationReport[] = [];
    for (const seed of seedsOf(options.short ? 3 : (options.seeds ?? runsOf(options, 16)))) {
      const base = simulationOf(atFullDuration(options), sizesOf(options)[seed % sizesOf(options).length]!, seed);
      const faults = seed % 3 === 0 ? BAD_NETWORK : 'swarm';
      reports.push(simulate({ ...base, faults, core: seed % 2 === 0, replay: replayOf('faults') }));
    }
    const acknowledged = reports.reduce((sum, report) => sum + report.acknowledged, 0) / reports.length;
    assert.ok(acknowledged > 10, 'Too few writes were acknowledged. Configure shorter timeouts or a longer duration.');
    // Fault coverage is meaningful only over many seeds, not in a replay or a short run.
    if (reports.length < 12) return;
    for (const kind of possibleFaults(options))
      assert.ok(
        reports.some((report) => report.faults[kind] > 0),
        `Fault "${kind}" was never injected.`,
      );
  });

  it('sends no more messages and bytes than its descriptor declares', () => {
    assertNoProblem(costProblem(options, smallestSize(options), replayOf('sends no more')));
  });
}

function attackTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  const runs = options.short ? 1 : Math.max(2, Math.floor((options.seeds ?? 16) / 8));
  for (const attacker of attackersOf(options)) {
    const { name } = attacker;
    it(`stays safe and live with f ${name} attackers`, () => {
      for (const seed of seedsOf(runs)) {
        const f = seed % 4 === 0 ? 2 : 1;
        const attackers = Array.from({ length: f }, () => attacker);
        const base = simulationOf(atFullDuration(options), sizeWithFaulty(options, f), seed);
        simulate({ ...base, attackers, replay: replayOf(name) });
      }
    });
  }
}

/** Under some mechanisms only about one run in ten forks, so the search goes on until one does. */
const LAST_COLLUSION_SEED = 90;

function evidenceTest<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('proves only faulty nodes faulty when f + 1 nodes collude', () => {
    for (let seed = 4; seed < LAST_COLLUSION_SEED; seed += 3) {
      const { forks, problem } = checkAccountability(options, [seed, seed + 1, seed + 2]);
      assertNoProblem(problem);
      if (forks > 0) return;
    }
    assert.fail('The colluding nodes never caused a fork.');
  });
}

function snapshotTest<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('brings a node up to date with a snapshot after a long absence', () => {
    const seeds = seedsOf(options.short ? 2 : 4);
    let installs = 0;
    for (const seed of seeds) {
      const base = simulationOf(atFullDuration(options), sizesOf(options)[0]!, seed);
      const workload = { readPercent: 10, ...base.workload };
      installs += simulate({ ...base, workload, faults: { absence: 1 }, replay: replayOf('brings') }).installs;
      if (options.short && installs > 0) break;
    }
    assert.ok(installs > 0 || seeds.length === 1, 'No snapshot was installed.');
  });
}

function sealTest<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('seals its epoch exactly once on every node, also after faults', () => {
    for (const seed of seedsOf(options.short ? 2 : 4)) {
      const base = simulationOf(options, sizesOf(options)[0]!, seed);
      simulate({ ...base, seal: true, faults: seed === 1 ? 'none' : 'swarm', replay: replayOf('seals') });
    }
  });
}

function heritageTest<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('keeps transferred state through faults until the end of the epoch', () => {
    const inheritance = Array.from({ length: 40 }, (_, i) => ({ key: `old ${i}`, values: [Uint8Array.of(i)] }));
    for (const seed of seedsOf(options.short ? 2 : 4)) {
      const base = simulationOf(options, sizesOf(options)[0]!, seed);
      const faults = seed === 1 ? 'none' : RESTARTS[seed % 2]!;
      simulate({ ...base, inheritance, seal: true, faults, replay: replayOf('keeps transferred state') });
    }
  });
}

function lineageTests<G extends Guarantee>(options: ComplianceOptions<G>): void {
  it('lets new members serve only once they have the state, also after a restart', () => {
    const founders = foundersOf(options);
    const cluster = new KeyedCluster(options.plugin, founders, { config: options.config ?? {} });
    const isReady = (): boolean => cluster.site('x1').mechanism.status().ready;
    cluster.put('n1', 'key', 'value');
    cluster.run(3_000_000);
    cluster.partition(founders, ['x1', 'x2']);
    cluster.continueEpoch([...founders, 'x1', 'x2']);
    cluster.run(3_000_000);
    cluster.crash('x1');
    cluster.start('x1');
    assert.equal(isReady(), false);
    for (const ticket of [cluster.startGet('x1', 'key'), cluster.startPut('x1', 'key', 'other')]) {
      const outcome = cluster.wait('x1', ticket);
      assert.equal(outcome.kind === 'rejected' ? outcome.reason : outcome.kind, 'no-quorum');
    }
    cluster.heal();
    cluster.until(isReady);
    assert.deepEqual(cluster.get('x1', 'key'), ['value']);
  });

  it('loses no write and revives no deleted key across continued epochs', () => {
    for (const seed of seedsOf(options.short ? 2 : (options.seeds ?? 8))) checkLineageHistory(options, seed);
  });
}

function assertNoProblem(problem: string | null): void {
  if (problem !== null) assert.fail(problem);
}

function replayOf(test: string): (seed: number) => string {
  const command = commandFor(test);
  return (seed) => `HYPERSYNC_SEED=${seed} ${command}`;
}
