/** @file Works out and makes the migration that the chart's values ask for. */
import { parseSize } from '@hypersync/base';
import { HttpError } from './https.ts';
import { Refusal } from './member-change.ts';
import { planEpoch, startEpoch, type MemberApi } from './members.ts';
import { sha256, type Consensus, type Membership } from './record.ts';

/** The body of a request for a migration. */
export interface Target {
  readonly mechanism: string;
  readonly config?: object;
  readonly store?: object;
  readonly allowWeaker: boolean;
}

/** The names that the REST API has for the settings under `state` in `node.yaml`. */
const STORE_SETTINGS: Readonly<Record<string, string>> = {
  quota: 'quotaBytes',
  history: 'historyRevisions',
  request_size: 'requestBytes',
  txn_operations: 'txnOperations',
};

/** Returns the digest of the settings that a running cluster takes only through a migration. */
export const digestOf = ({ config, state }: Consensus): string => sha256(JSON.stringify([config, state]));

/**
 * Returns the migration that is due, or null. Settings are sent only when their values change, so that an upgrade does
 * not undo what an operator has set with a command.
 * @param applied The digest of the settings that the cluster has last taken.
 */
export function targetOf(wanted: Consensus, running: string, applied: string): Target | null {
  const mechanism = wanted.mechanism || running;
  // The running mechanism is unknown if a policy has always kept the rollout from asking.
  const isSameMechanism = mechanism === running || running === '';
  if (isSameMechanism && digestOf(wanted) === applied) return null;
  const store = Object.entries(wanted.state).map(([name, value]) => [
    STORE_SETTINGS[name] ?? name,
    // The node explains a value that is no size.
    parseSize(String(value)) ?? value,
  ]);
  const hasStore = store.length > 0 && digestOf(wanted) !== applied;
  const hasConfig = Object.keys(wanted.config).length > 0;
  if (isSameMechanism && !hasStore && !hasConfig) return null;
  return {
    mechanism,
    allowWeaker: wanted.allowWeaker === mechanism,
    ...(hasConfig && { config: wanted.config }),
    ...(hasStore && { store: Object.fromEntries(store) }),
  };
}

/** @throws Refusal if the plan shows that the migration cannot start. */
export async function migrate(apis: readonly MemberApi[], { epoch }: Membership, target: Target): Promise<void> {
  if (apis.length === 0) throw new Refusal('unfit', 'No member answers the rollout.');
  const plan = await planEpoch(apis, target).catch((thrown: unknown) => {
    if (!(thrown instanceof HttpError) || thrown.status >= 500 || thrown.status === 429) throw thrown;
    throw new Refusal('unfit', thrown.message);
  });
  if (plan.kind === 'consent' && !target.allowWeaker)
    throw new Refusal(
      'needs-consent',
      `That would lose: ${plan.losses.join('; ')}. To accept the loss, set allowWeaker to ${target.mechanism}.`,
    );
  if (!plan.possible) throw new Refusal('unfit', plan.reason ?? 'A member is not ready.');
  await startEpoch(apis, plan, { ...target, fromEpoch: epoch });
}
