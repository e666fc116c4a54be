import type { NodeId } from '@hypersync/interface';
import type { Expulsion } from '@hypersync/network';
import type { Convicted } from '../epoch/convictions.ts';
import type { Genesis } from '../epoch/epoch.ts';
import { accountsOf } from './ledger.ts';

/** Returns a node's latest conviction, with the stake that it needs in order to return; null if it has none. */
export function expulsionOf({ epoch, ledger, convictions = [] }: Genesis, id: NodeId): Expulsion | null {
  const conviction = convictions.findLast(({ member }) => member === id);
  if (conviction === undefined) return null;
  // The name comes from a plugin, and must fit into the text of a refusal.
  const offence = conviction.offence.replaceAll(/[^\w-]/g, '-').slice(0, 64) || 'misbehavior';
  const minimum = epoch.governance?.minimumStake;
  if (minimum === undefined) return { offence, epoch: conviction.epoch, requiredStake: null };
  const { stakes } = accountsOf(ledger, minimum);
  const isShort = stakes.members().includes(id) && stakes.bondedOf(id) < minimum;
  return { offence, epoch: conviction.epoch, requiredStake: isShort ? minimum : null };
}

/** Returns the stake that a conviction has cost, as far as the ledger's history goes back. */
export function slashFor({ epoch, ledger }: Genesis, conviction: Pick<Convicted, 'member' | 'epoch'>): number {
  const history = accountsOf(ledger, epoch.governance?.minimumStake ?? 1).stakes.historyOf(conviction.member);
  const slash = history.findLast((record) => record.change === 'slashed' && record.epoch === conviction.epoch);
  return Number(slash?.amount ?? 0);
}
