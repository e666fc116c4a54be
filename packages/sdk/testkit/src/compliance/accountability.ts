import { assertOptions } from '@hypersync/base/options';
import type { Guarantee, Micros } from '@hypersync/interface';
import { colluders } from '../attackers/twins.ts';
import { runSimulation } from '../simulator/simulate.ts';
import { VIOLATION_KINDS } from '../simulator/failures/violation.ts';
import { sizeWithFaulty } from './campaign.ts';
import { COMPLIANCE_OPTIONS, scaled, simulationOf, type ComplianceOptions } from './options.ts';

/** The interval in which the honest nodes are split into two halves. The rest of the run lets them find proof. */
const PARTITION_WINDOW: readonly [Micros, Micros] = [50_000, 1_500_000];
const DURATION: Micros = 3_000_000;
const RECOVERY_TIME: Micros = 3_000_000;

/** The result of `checkAccountability`. */
export interface Accounts {
  /** Number of runs in which the halves of the honest nodes decided differently. */
  readonly forks: number;
  /** Describes the first run in which an honest node was accused or too few nodes were proven faulty. Null if none. */
  readonly problem: string | null;
}

/**
 * Tests accountability with f + 1 colluding nodes, one more than the mechanism tolerates. They may cause a fork, but
 * the honest nodes' evidence must then identify as many of them as `namesAfterFork` requires, and never an honest node.
 * The short form stops after the first fork.
 */
export function checkAccountability<G extends Guarantee>(
  options: ComplianceOptions<G>,
  seeds: readonly number[],
): Accounts {
  assertOptions('checkAccountability', options, COMPLIANCE_OPTIONS);
  const wanted = options.namesAfterFork ?? 'third';
  let forks = 0;
  for (const seed of seeds) {
    const f = seed % 3 === 0 ? 2 : 1;
    const nodes = sizeWithFaulty(options, f);
    const report = runSimulation({
      ...simulationOf(options, nodes, seed),
      faults: 'none',
      // Reads are ordered at this version, so every request is a chance for the halves to decide differently.
      featureVersion: 2,
      duration: scaled(options, DURATION),
      recoverWithin: scaled(options, RECOVERY_TIME),
      cutHonest: [PARTITION_WINDOW[0], scaled(options, PARTITION_WINDOW[1])],
      attackers: colluders(f + 1),
      // Beyond the fault bound, only accountability is still guaranteed.
      ignore: VIOLATION_KINDS.filter((kind) => kind !== 'accountability'),
    });
    if (report.violation !== null) return { forks, problem: `Seed ${seed}: ${report.violation.message}` };
    if ((report.overlooked['agreement'] ?? 0) === 0) continue;
    forks++;
    const named = report.culprits.length;
    const enough = wanted === 'third' ? 3 * named > nodes : named > 0 || wanted === 'none';
    if (!enough) {
      const who = named === 0 ? 'none' : report.culprits.join(', ');
      return {
        forks,
        problem: `Seed ${seed}: Honest nodes decided differently, but too few of the ${nodes} nodes were proven faulty: ${who}. See the namesAfterFork option.`,
      };
    }
    if (options.short) break;
  }
  return { forks, problem: null };
}
