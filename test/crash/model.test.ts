import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rememberSignatures } from '@hypersync/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { SEED } from '../seed.ts';
import { ERRORS, hitEveryOperation, KILLS, type Fault, type Sample } from './model.ts';
import { makeScenarios, type Scenario } from './scenarios.ts';

/** A failed self-test adds only the rollback; the `upgrade` scenario already covers every fault before it. */
const MATRIX: readonly (readonly [Scenario['name'], readonly Fault[]])[] = [
  ...(['install', 'upgrade', 'rollback'] as const).map((name) => [name, [...KILLS, ...ERRORS]] as const),
  // Writes no file that could be torn.
  ['gc', [{ kind: 'kill' }, ...ERRORS]],
  ['failing upgrade', [{ kind: 'kill' }, { kind: 'EIO' }]],
];

const READ = /^(stat|readDirectory|readFile|readLink|freeBytes) /;

/** Outside the scheduled run, EIO hits one in this many reads. */
const READ_STRIDE = 4;

/** A fault that applies to fewer operations than this hits them all. */
const MIN_SAMPLED = 10;

/**
 * The scheduled run injects every fault at every operation. In other runs, each kind of fault still hits every change
 * to the disk, but the transient and the lasting form of an error take turns, and reads are sampled. The failing
 * upgrade is then hit only from the switch on.
 */
function sampleFor(name: Scenario['name'], fault: Fault, faults: readonly Fault[]): Sample {
  const forms = faults.filter(({ kind }) => kind === fault.kind);
  return (index, log) => {
    if (IS_LONG || log.length < MIN_SAMPLED) return true;
    if (name === 'failing upgrade' && index < log.findIndex((operation) => /^rename .*\/current$/.test(operation)))
      return false;
    const period = forms.length * (READ.test(log[index] ?? '') ? READ_STRIDE : 1);
    return (index + SEED) % period === forms.indexOf(fault);
  };
}

let scenarios: readonly Scenario[];
let box: string;

beforeAll(rememberSignatures);
beforeAll(async () => {
  box = mkdtempSync(join(tmpdir(), 'hs crash model '));
  // With one plugin, the runtime is the package that an upgrade keeps.
  scenarios = await makeScenarios(box, 'basic', IS_LONG ? ['gossip', 'crdt'] : ['gossip']);
});

const words = ({ kind, lasting }: Fault): string =>
  `${kind}${kind === 'kill' ? ', alone and with a power cut' : ''}${lasting === undefined ? '' : ' for good'}`;

afterAll(() => rmSync(box, { recursive: true, force: true }));

describe.each(MATRIX)('%s', (name, faults) => {
  it.for(faults.map((fault) => [words(fault), fault] as const))(
    '%s',
    { timeout: 400_000 },
    async ([, fault], { annotate }) => {
      const scenario = scenarios.find((one) => one.name === name);
      if (scenario === undefined) throw new Error(`no scenario ${name}`);
      const tally = await hitEveryOperation(scenario, fault, sampleFor(name, fault, faults));
      await annotate(`${tally.points} points, ${tally.old} old, ${tally.new} new`);
      expect(tally.points).toBeGreaterThan(0);
      expect(tally.old + tally.new).toBe(tally.points);
    },
  );
});
