import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { rememberSignatures } from '@hypersync/testkit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { IS_LONG } from '../strict.ts';
import { ERRORS, hitEveryOperation, KILLS, type Fault } from './model.ts';
import { makeScenarios, type Scenario } from './scenarios.ts';

/** A failed self-test adds only the rollback; the `upgrade` scenario already covers every fault before it. */
const MATRIX: readonly (readonly [Scenario['name'], readonly Fault[]])[] = [
  ...(['install', 'upgrade', 'rollback'] as const).map((name) => [name, [...KILLS, ...ERRORS]] as const),
  // Writes no file that could be torn.
  ['gc', [{ kind: 'kill' }, ...ERRORS]],
  ['failing upgrade', [{ kind: 'kill' }, { kind: 'EIO' }]],
];

const SEED = Number(process.env['HYPERSYNC_SEED'] ?? 1);

/**
 * Each kind of fault hits every operation. The scheduled run tries both the transient and the lasting form of an error
 * there. In other runs the two forms of EIO take turns, because it also hits every read.
 */
function sampleFor(fault: Fault, faults: readonly Fault[]): (index: number) => boolean {
  const forms = faults.filter(({ kind }) => kind === fault.kind);
  return (index) => IS_LONG || fault.kind !== 'EIO' || (index + SEED) % forms.length === forms.indexOf(fault);
}

let scenarios: readonly Scenario[];
let box: string;

beforeAll(rememberSignatures);
beforeAll(async () => {
  box = mkdtempSync(join(tmpdir(), 'hs crash model '));
  scenarios = await makeScenarios(box, 'basic', ['gossip', 'crdt']);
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
      const tally = await hitEveryOperation(scenario, fault, sampleFor(fault, faults));
      await annotate(`${tally.points} points, ${tally.old} old, ${tally.new} new`);
      expect(tally.points).toBeGreaterThan(0);
      expect(tally.old + tally.new).toBe(tally.points);
    },
  );
});
