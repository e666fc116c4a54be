import type { Cluster } from '@hypersync/api/rest';
import { codes, formatSize, HyperSyncError, parseSize } from '@hypersync/base';
import { STORE_SETTING_RANGES, type StoreSettings } from '@hypersync/host';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import { integerFlag, usageError, type Context } from '../context.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch, reportDryRun } from '../remote/epoch-change.ts';
import { usageText } from '../state-text.ts';

export interface QuotaFlags extends AuthorizerFlags {
  readonly history?: string;
  readonly requestSize?: string;
  readonly txnOperations?: string;
}

const MEMORY_BOUND = 'If the quota is below those limits, the member with the lowest memory limit sets it.';

/** Changes limits of the store in a new epoch, and shows the result. */
export async function setQuota(context: Context, flags: QuotaFlags, size?: string): Promise<number> {
  const store = wantedSettings(size, flags);
  if (Object.keys(store).length === 0)
    throw usageError(
      'No limit was given.',
      'Give a size such as 4GiB, or run hypersync quota set --help for the others.',
    );
  const cluster = await remoteOf(context, flags).call('getCluster');
  requireStore(cluster);
  const given = { history: flags.history, 'request-size': flags.requestSize, 'txn-operations': flags.txnOperations };
  const change = { words: ['quota', 'set', ...(size === undefined ? [] : [size])], flags: given };
  const migrated = await changeEpoch(context, flags, change, 'startMigration', {
    body: { mechanism: cluster.mechanism.id, fromEpoch: cluster.epoch, store },
  });
  return flags.dryRun === true
    ? reportDryRun(context, migrated)
    : showQuota(context, flags, migrated.effect !== 'unchanged');
}

/** Shows the size of the state and the limits of the store. */
export async function showQuota(context: Context, flags: QuotaFlags, changed = false): Promise<number> {
  const { report } = context;
  const remote = remoteOf(context, flags);
  const [{ state = null, mechanism }, inUse] = await Promise.all([
    remote.call('getCluster'),
    remote.call('getMechanismInUse'),
  ]);
  const store = mechanism.guarantee === 'total-order' ? inUse.store : undefined;
  const facts = {
    bytes: state?.bytes ?? null,
    quotaBytes: state?.quotaBytes ?? store?.quotaBytes ?? null,
    historyRevisions: store?.historyRevisions ?? null,
    requestBytes: store?.requestBytes ?? null,
    txnOperations: store?.txnOperations ?? null,
  };
  const lines = [
    state === null ? 'This node does not report the size of its state.' : usageText(state),
    ...(mechanism.guarantee === 'total-order'
      ? []
      : [`The mechanism sets the limits. ${settingsHint(mechanism.id)}`, MEMORY_BOUND]),
    ...(store === undefined ? [] : [`The history keeps up to ${store.historyRevisions} revisions.`]),
    ...(store?.requestBytes === undefined
      ? []
      : [`A request may have ${formatSize(store.requestBytes)}, and a transaction ${store.txnOperations} operations.`]),
  ];
  report.result({ schemaVersion: 1, kind: 'quota', changed, ...facts }, lines.join('\n'));
  return 0;
}

function wantedSettings(size: string | undefined, flags: QuotaFlags): Partial<StoreSettings> {
  const { history, requestSize, txnOperations } = flags;
  return {
    ...(size !== undefined && { quotaBytes: sizeIn(size, 'quotaBytes', 'The quota', '512MiB or 4GiB') }),
    ...(history !== undefined && { historyRevisions: integerIn(history, 'historyRevisions', '--history') }),
    ...(requestSize !== undefined && { requestBytes: sizeIn(requestSize, 'requestBytes', '--request-size', '3MiB') }),
    ...(txnOperations !== undefined && {
      txnOperations: integerIn(txnOperations, 'txnOperations', '--txn-operations'),
    }),
  };
}

function integerIn(text: string, setting: keyof StoreSettings, flag: string): number {
  const { min: least, max: most } = STORE_SETTING_RANGES[setting];
  return integerFlag(text, flag, { least, most });
}

function sizeIn(size: string, setting: keyof StoreSettings, subject: string, example: string): number {
  const { min, max } = STORE_SETTING_RANGES[setting];
  const bytes = parseSize(size);
  if (bytes !== null && bytes >= min && bytes <= max) return bytes;
  throw usageError(
    `${subject} must be a size from ${formatSize(min)} to ${formatSize(max)}, such as ${example}, not ${JSON.stringify(size.slice(0, 40))}.`,
  );
}

function settingsHint(id: string): string {
  return `hypersync info ${id} lists its settings. Change them with hypersync migrate start --to ${id} --protocol-config JSON.`;
}

function requireStore({ mechanism: { id, guarantee } }: Cluster): void {
  if (guarantee !== 'total-order')
    throw new HyperSyncError(codes.unsupportedOperation, `Mechanism "${id}" has its own limits on the state.`, {
      hint: settingsHint(id),
    });
}
