import { codes, HyperSyncError } from '@hypersync/base';
import { quorumOf, type Epoch } from '@hypersync/host';
import type { NodeConfiguration } from '@hypersync/settings';
import type { Context } from '../../context.ts';
import { activeCatalog } from '../../catalog.ts';

/** @throws HS-2601 if a configuration enables governance with a mechanism that it does not apply to. */
export function checkGovernable(context: Context, { protocol, features }: NodeConfiguration): void {
  const mechanism = activeCatalog(context).mechanisms.find(({ id }) => id === protocol.type);
  if (features?.governance === undefined || mechanism === undefined) return;
  if (mechanism.guarantee !== 'total-order' || mechanism.capabilities.faults !== 'byzantine')
    throw new HyperSyncError(
      codes.governanceUnavailable,
      `Governance needs a Byzantine total-order mechanism, which "${mechanism.id}" is not.`,
      { hint: 'Change protocol.type, or remove the settings under "governance".' },
    );
}

/** Returns a warning if the configured weights let one of several members commit alone; otherwise null. */
export function loneQuorumWarning(context: Context, configuration: NodeConfiguration): string | null {
  const { nodeId, weight, peers, protocol, features } = configuration;
  const { capabilities, defaults } = activeCatalog(context).mechanisms.find(({ id }) => id === protocol.type) ?? {};
  if (capabilities?.weights !== true || peers.length === 0 || features?.governance !== undefined) return null;
  const config = { ...defaults, ...protocol.config } as Epoch['config'];
  const isByzantine = capabilities.faults === 'byzantine';
  const liveness = { numerator: 1, denominator: isByzantine ? 3 : 2 };
  const members = [{ id: nodeId, weight }, ...peers];
  const { voters, isMetBy } = quorumOf({ capabilities, faults: { liveness } }, { members, config });
  const heaviest = voters[0]!;
  if (!isMetBy([heaviest.id])) return null;
  const total = voters.reduce((sum, voter) => sum + voter.weight, 0);
  const remedy = isByzantine ? 'Even out the weights, or enable governance, which caps them.' : 'Even out the weights.';
  return `Node "${heaviest.id}" alone is a quorum, with weight ${heaviest.weight} of ${total}. It can commit without the others, and they cannot without it. ${remedy}`;
}
