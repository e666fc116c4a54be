/** @file The REST handlers for selecting a mechanism and for migrations. */
import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError } from '@hypersync/base';
import {
  changesIn,
  featureVersionOf,
  keyRecordsOf,
  migrateFor,
  setupOf,
  targetSettings,
  withCredentials,
  type Epoch,
  type MigrationPlan,
  type MigrationTarget,
  type Node,
  type SettingChanges,
} from '@hypersync/host';
import { currentSettings } from '@hypersync/interface';
import { isReserved } from '@hypersync/kv-model';
import { canonicalSettings } from '@hypersync/settings';
import type { Handler, Selection } from '../call.ts';

interface TargetBody {
  readonly mechanism: string;
  readonly config?: SettingChanges;
  readonly members?: readonly { id: string; address: string; weight?: number; publicKey?: string }[];
  readonly replaces?: MigrationTarget['replaces'];
  readonly addresses?: MigrationTarget['addresses'];
  readonly featureVersion?: number;
  readonly format?: number;
  readonly store?: Epoch['store'];
  readonly credentials?: Epoch['credentials'];
  readonly fromEpoch?: number;
  readonly allowWeaker?: boolean;
  readonly dryRun?: boolean;
}

/**
 * Selects the mechanism before the cluster forms. A running cluster needs a migration, and the error gives its command.
 */
export const selectMechanism: Handler = async ({ body, caller }, context) => {
  const { mechanism, config: given = {} } = body as Partial<Selection> & { readonly mechanism: string };
  const config = canonicalSettings(given);
  const { nodeOrNull, select, audit } = context;
  const node = nodeOrNull();
  if (node !== null) {
    if (matchesTarget(node, { mechanism, config }))
      return { mechanism, config: node.epoch.config, effect: 'unchanged' };
    const flags = Object.keys(config).length === 0 ? '' : ` --protocol-config '${JSON.stringify(config)}'`;
    const command = `hypersync migrate start --to ${mechanism}${flags}`;
    const present = `The cluster already runs ${node.descriptor.id} in epoch ${node.epoch.number}`;
    throw new HyperSyncError(codes.migrationRequired, `${present}. To switch to ${mechanism}, run: ${command}`, {
      details: { command, request: 'POST /v1/cluster/migration', from: node.descriptor.id, to: mechanism },
    });
  }
  if (select === null)
    throw new HyperSyncError(codes.nodeNotReady, 'The node is starting with a mechanism that has already been chosen.');
  const by = caller.name;
  await audit?.record({ by, event: 'mechanism.selected', facts: { mechanism, config } });
  try {
    await select({ mechanism, config });
  } catch (thrown) {
    const { code } = errorFrom(thrown);
    // Ignore an audit failure here, because the caller needs the selection's own error.
    await audit?.record({ by, event: 'mechanism.refused', facts: { mechanism, code } }).catch(() => undefined);
    throw thrown;
  }
  return {
    mechanism,
    config: { ...context.host.plugin(mechanism).entry.config, ...config },
    effect: 'at-forming',
  };
};

export const getMigration: Handler = async (_call, { node }) => {
  const { migration, epoch, certificate } = node();
  const { phase, behind, agreement, joining } = migration;
  return {
    phase,
    epoch: epoch.number,
    mechanism: epoch.mechanism,
    behind,
    agreement,
    certificate,
    ...(joining.length > 0 && { joining }),
  };
};

export const cancelMigration: Handler = async ({ caller }, { node, audit }) => {
  const { epoch, migration } = node();
  const act = { by: caller.name, facts: { epoch: epoch.number } };
  // The audit entry must be durable first, and only then can `cancel` tell whether it is still in time.
  await audit?.record({ ...act, event: 'migration.cancelling' });
  const cancelled = migration.cancel();
  if (cancelled) await audit?.record({ ...act, event: 'migration.cancelled' });
  return { cancelled };
};

/** Plans a migration. The plan's examples of lost data show only keys that the caller may read. */
export const planMigration: Handler = async ({ body, guard }, { node }) => {
  const mayShow = (key: string): boolean => !isReserved(key) && guard.allows({ action: 'keys:read', keys: key });
  return planAsJson(await node().migration.plan(targetOf(node(), body as TargetBody), mayShow));
};

export const startMigration: Handler = async ({ body, caller, guard }, context) => {
  const node = context.node();
  const { fromEpoch, allowWeaker = false, dryRun, ...wanted } = body as TargetBody;
  if (wanted.credentials !== undefined) guard.require([{ action: 'access:admin' }]);
  const target = targetOf(node, wanted);
  const { number } = node.epoch;
  // A retry finds that the cluster already matches the target.
  if (matchesTarget(node, target) && hasOwners(node, target) && hasKeys(node, target))
    return { epoch: number, mechanism: target.mechanism, effect: 'unchanged' };
  const administrator = { by: caller.name, audit: context.audit };
  const plan = await migrateFor(administrator, node, target, { allowWeaker, fromEpoch, dryRun });
  // A member with a problem must have been unreachable, because any other problem would have prevented the migration.
  const unchecked = plan.to.members.map(({ id }) => id).filter((id) => (plan.members[id] ?? '') !== '');
  return {
    epoch: plan.to.number,
    mechanism: plan.to.mechanism,
    effect: dryRun === true ? 'planned' : 'migrated',
    savedTo: plan.savedTo,
    unready: plan.unready,
    ...(unchecked.length > 0 && { unchecked }),
  };
};

function targetOf(node: Node, body: TargetBody): MigrationTarget {
  const { mechanism, config, members, replaces, addresses, featureVersion, format, store, credentials } = body;
  const known = new Map(node.epoch.members.map((member) => [member.id, member]));
  const next = members?.map(({ id, address, weight, publicKey }) => ({
    ...known.get(id),
    id,
    address: address === '' ? (known.get(id)?.address ?? '') : address,
    weight: weight ?? known.get(id)?.weight ?? 1,
    publicKey: publicKey ?? known.get(id)?.publicKey ?? '',
  }));
  return {
    mechanism,
    ...(config === undefined ? {} : targetSettings(canonicalSettings(config))),
    ...(featureVersion === undefined ? {} : { featureVersion }),
    ...(format === undefined ? {} : { format }),
    ...(replaces === undefined ? {} : { replaces }),
    ...(addresses === undefined ? {} : { addresses }),
    ...(store === undefined ? {} : { store }),
    ...(credentials === undefined ? {} : { credentials }),
    ...(next === undefined ? {} : { members: next.sort((a, b) => (a.id < b.id ? -1 : 1)) }),
  };
}

/**
 * Whether the current epoch already matches the target. A replacement never matches, because one that keeps the
 * member's key leaves no trace in the epoch.
 */
function matchesTarget(node: Node, target: MigrationTarget): boolean {
  const { epoch } = node;
  const { settings, format } = setupOf(node);
  if ((target.replaces ?? []).length > 0) return false;
  const { mechanism, members, featureVersion = featureVersionOf(epoch), store } = target;
  const sameMembers = members === undefined || isDeepStrictEqual(members, epoch.members);
  const sameAddresses = Object.entries(target.addresses ?? {}).every(([id, address]) =>
    epoch.members.some((member) => member.id === id && member.hasMoved === true && member.address === address),
  );
  const sameConfig = Object.entries(currentSettings(node.descriptor, changesIn(target))).every(([name, value]) =>
    settings.some((one) => one.name === name && one.value === (value ?? one.default)),
  );
  const sameStore = isDeepStrictEqual({ ...epoch.store, ...store }, { ...epoch.store });
  const sameFeatures = featureVersion === featureVersionOf(epoch) && (target.format ?? format) === format && sameStore;
  return epoch.mechanism === mechanism && sameConfig && sameMembers && sameAddresses && sameFeatures;
}

/**
 * Whether the epoch already records who chose each setting of the target: the operator for a value, and the vendor for
 * a null.
 */
function hasOwners(node: Node, target: MigrationTarget): boolean {
  const config = currentSettings(node.descriptor, changesIn(target));
  const named = setupOf(node).settings.filter(({ name }) => Object.hasOwn(config, name));
  return named.every(({ name, source }) => (config[name] === null) === (source === 'vendor'));
}

function hasKeys({ epoch }: Node, { credentials }: MigrationTarget): boolean {
  if (credentials === undefined) return true;
  return isDeepStrictEqual(keyRecordsOf(withCredentials(epoch, epoch, credentials)), keyRecordsOf(epoch));
}

function planAsJson({ from, to, move, askers, members, problem, data, stoppedOperations }: MigrationPlan): object {
  return {
    from,
    to: { epoch: to.number, mechanism: to.mechanism, config: to.config, members: to.members.map(({ id }) => id) },
    kind: move.kind,
    losses: move.kind === 'consent' ? move.losses : [],
    data,
    stoppedOperations,
    askers,
    problems: Object.fromEntries(Object.entries(members).filter(([, why]) => why !== '')),
    possible: problem === null,
    reason: problem,
  };
}
