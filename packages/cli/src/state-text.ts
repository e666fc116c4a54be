import type { StateUsage } from '@hypersync/api/rest';
import { formatSize } from '@hypersync/base';
import type { Finding, TransferProgress } from '@hypersync/host';
import { plain, type Style } from './report.ts';

/** Describes the size of the state and its quota, as a sentence. */
export function usageText({ bytes, quotaBytes }: StateUsage): string {
  const percent = Math.floor((100 * bytes) / quotaBytes);
  return `The state has ${formatSize(bytes)}, which is ${percent}% of its quota of ${formatSize(quotaBytes)}.`;
}

/** Formats the progress of a state transfer, if one is running. */
export function transferLines(transfer: TransferProgress | null): readonly string[] {
  if (transfer === null) return [];
  const { bytes, totalBytes } = transfer;
  const percent = Math.floor((100 * bytes) / Math.max(1, totalBytes));
  return [`State transfer: ${formatSize(bytes)} of ${formatSize(totalBytes)} (${percent}%).`];
}

/** Formats the damage that a node has found in its files, and its repairs. */
export function damageLines(damage: readonly Finding[], repairs: number, style: Style): readonly string[] {
  const lines = damage.map(({ problem }) => style.red(`Not repaired yet: ${plain(problem)}`));
  if (damage.some(({ kind }) => kind === 'segment'))
    lines.push(
      'If no member has a good copy of the file, put one back from a copy of a data directory, or restore a backup.',
    );
  if (repairs === 0) return lines;
  const times = repairs === 1 ? 'once' : `${repairs} times`;
  return [
    ...lines,
    style.yellow(
      `The node has repaired its data ${times} since it started. Its log says whether to check its disk or the application's code.`,
    ),
  ];
}

/** A node that is cut off cannot tell whether the others have a quorum. */
export const NO_QUORUM_TEXT = 'The cluster has lost its quorum, or this node is cut off from it.';
