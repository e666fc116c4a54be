import { formatSize } from '@hypersync/base';
import type { StateUsage } from '@hypersync/host';

/** Describes the size of the state and its quota, as a sentence. */
export function usageText({ bytes, quotaBytes }: StateUsage): string {
  const percent = Math.floor((100 * bytes) / quotaBytes);
  return `The state has ${formatSize(bytes)}, which is ${percent}% of its quota of ${formatSize(quotaBytes)}.`;
}
