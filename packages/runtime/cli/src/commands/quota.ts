import { codes, formatSize, HyperSyncError, parseSize } from '@hypersync/base';
import { STORE_SETTING_RANGES, type NodeReport, type StoreSettings } from '@hypersync/host';
import type { AuthorizerFlags } from '../remote/authorizers.ts';
import { integerFlag, usageError, type Context } from '../context.ts';
import { remoteOf } from '../remote/endpoints.ts';
import { changeEpoch } from '../remote/epoch-change.ts';
import type { Remote } from '../remote/remote.ts';
import { usageText } from '../state-text.ts';

export interface QuotaFlags extends AuthorizerFlags {
  readonly history?: string;
}

/** Shows the size, the quota and the history of the state. A size or `--history` changes them in a new epoch. */
export async function quota(context: Context, flags: QuotaFlags, size?: string): Promise<number> {
  const store = wantedSettings(size, flags.history);
  const remote = remoteOf(context, flags);
  if (Object.keys(store).length > 0) {
    const cluster = await remote.request<NodeReport>('GET', '/v1/cluster');
    requireStore(cluster);
    const change = { words: size === undefined ? ['quota'] : ['quota', size], flags: { history: flags.history } };
    await changeEpoch(context, flags, change, { mechanism: cluster.mechanism.id, fromEpoch: cluster.epoch, store });
  }
  return showQuota(context, remote);
}

async function showQuota({ report }: Context, remote: Remote): Promise<number> {
  const [{ state = null, mechanism }, inUse] = await Promise.all([
    remote.request<NodeReport>('GET', '/v1/cluster'),
    remote.request<{ readonly store?: StoreSettings }>('GET', '/v1/cluster/mechanism'),
  ]);
  const store = mechanism.guarantee === 'total-order' ? inUse.store : undefined;
  const facts = {
    bytes: state?.bytes ?? null,
    quotaBytes: state?.quotaBytes ?? store?.quotaBytes ?? null,
    historyRevisions: store?.historyRevisions ?? null,
  };
  const lines = [
    state === null ? 'This node does not report the size of its state.' : usageText(state),
    ...(store === undefined ? [] : [`The history keeps up to ${store.historyRevisions} revisions.`]),
  ];
  report.result({ schemaVersion: 1, kind: 'quota', ...facts }, lines.join('\n'));
  return 0;
}

function wantedSettings(size: string | undefined, history: string | undefined): Partial<StoreSettings> {
  const { min: least, max: most } = STORE_SETTING_RANGES.historyRevisions;
  return {
    ...(size !== undefined && { quotaBytes: quotaIn(size) }),
    ...(history !== undefined && { historyRevisions: integerFlag(history, '--history', { least, most }) }),
  };
}

function quotaIn(size: string): number {
  const { min, max } = STORE_SETTING_RANGES.quotaBytes;
  const bytes = parseSize(size);
  if (bytes !== null && bytes >= min && bytes <= max) return bytes;
  throw usageError(
    `The quota must be a size from ${formatSize(min)} to ${formatSize(max)}, such as 512MiB or 4GiB, not ${JSON.stringify(size.slice(0, 40))}.`,
  );
}

function requireStore({ mechanism: { id, guarantee }, featureVersion = 1 }: NodeReport): void {
  if (guarantee !== 'total-order')
    throw new HyperSyncError(codes.unsupportedOperation, `Mechanism "${id}" has its own limits on the state.`, {
      hint: `hypersync info ${id} lists its settings. Change them with hypersync migrate start --to ${id} --protocol-config JSON.`,
    });
  if (featureVersion === 1)
    throw new HyperSyncError(
      codes.unsupportedOperation,
      'Changing the quota or the history needs feature version 2, and this cluster is at 1.',
      { hint: 'Upgrade every member, and then run hypersync feature-version raise.' },
    );
}
