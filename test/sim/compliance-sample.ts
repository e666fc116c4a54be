import type { Guarantee } from '@hypersync/interface';
import { ATTACKERS, type AttackerName, type ComplianceOptions } from '@hypersync/testkit/consensus';
import { IS_LONG, IS_QUICK } from '../strict.ts';

const SHARES = 5;
/** The Byzantine mechanisms. The first five divide all attackers among themselves. */
const BYZANTINE = [
  'pbft',
  'hotstuff',
  'tendermint',
  'simple-bft',
  'proof-of-stake',
  'geometric-consensus',
  'riemannian-barycenter',
];

/**
 * Returns the options of a mechanism's compliance suite. Outside the scheduled run, the suite takes its short form, and
 * a Byzantine mechanism faces the equivocating attacker, its own attacker and a fifth of the others. A plain
 * `npm test` leaves out those others.
 */
export function complianceSample<G extends Guarantee>(simulation: ComplianceOptions<G>): ComplianceOptions<G> {
  if (IS_LONG) return simulation;
  const place = BYZANTINE.indexOf(simulation.plugin.descriptor.id);
  if (IS_QUICK) return { ...simulation, short: true, byzantine: ['equivocating'] };
  if (place === -1) return { ...simulation, short: true };
  const attackers = Object.keys(ATTACKERS) as AttackerName[];
  const byzantine = attackers.filter((name, i) => name === 'equivocating' || i % SHARES === place % SHARES);
  return { ...simulation, short: true, byzantine };
}
