/** @file What a migration loses beyond the difference between the two mechanisms. */
import { LIMITS } from '@hypersync/base';
import { applicationOperations, type Descriptor, type NodeId } from '@hypersync/interface';
import { Store, type Machine } from '@hypersync/state';
import type { Epoch } from '../epoch/epoch.ts';
import { faultyStores } from '../epoch/fault-model.ts';
import { commitsLocally, kindOf } from '../epoch-kinds/kind-of.ts';
import type { MigrationAssessment } from './compatibility.ts';

/** Adds further losses to an assessment. A refusal stays a refusal. */
export function withLosses(assessment: MigrationAssessment, more: readonly string[]): MigrationAssessment {
  if (more.length === 0 || assessment.kind === 'refused') return assessment;
  return { kind: 'consent', losses: [...(assessment.kind === 'consent' ? assessment.losses : []), ...more] };
}

/** Under causal or eventual consistency, writes that only the lost members had received are lost with them. */
export function lostWithMembers(lost: readonly NodeId[], from: Descriptor): readonly string[] {
  return lost.length === 0 || !commitsLocally(from)
    ? []
    : [`writes known only to the removed members (${lost.join(', ')})`];
}

/**
 * Byzantine stores are outvoted within an epoch, but the next epoch adopts the first complete offer, which comes from a
 * single member.
 */
export function lostInTransfer(from: Descriptor, config: Epoch['config'], to: Descriptor): readonly string[] {
  const trustsOneOffer = faultyStores(config) > 0 && kindOf(from).votesOn !== 'nothing' && kindOf(to).hasLog;
  return trustsOneOffer ? ['protection against Byzantine stores during the state transfer'] : [];
}

/** The operations of the built-in store that need a total order. */
export function lostOperations(machine: Machine, to: Descriptor): readonly string[] {
  if (!(machine instanceof Store) || kindOf(to).hasLog) return [];
  const leases = machine.isUsable ? machine.state.leases.size : 0;
  return [
    'transactions and range deletes',
    `leases (${leases === 0 ? 'none exists now' : `${leases} now; their keys become permanent`})`,
    'revisions and history',
    'watches of a key or prefix from a revision',
    'locks and leader election',
    `keys longer than ${LIMITS.keyBytes} bytes`,
  ];
}

/** Returns the operations that an application can use under one mechanism and not under the other. */
export function stoppedOperations(from: Descriptor, to: Descriptor): readonly string[] {
  const remaining = applicationOperations(to);
  const levels = from.reads.filter((level) => !to.reads.includes(level)).map((level) => `${level} reads`);
  return [...applicationOperations(from).filter((name) => !remaining.includes(name)), ...levels];
}
