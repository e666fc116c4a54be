import type { KeyRange } from '@hypersync/kv-model';
import { segmentStarts, spanOfPrefix } from './key-space.ts';
import { TENANT, type RuleSet } from './rules.ts';

const bytesOf = (point: string): Uint8Array => Buffer.from(point, 'latin1');

/**
 * Returns the keys that a client may access, as sorted ranges that do not touch. The prefixes of the rules cut the key
 * space into segments in which all keys get the same verdict, so `allows` is asked about only one key of each segment.
 */
export function allowedRanges(
  { rules }: RuleSet,
  tenant: string | undefined,
  allows: (key: Uint8Array) => boolean,
): readonly KeyRange[] {
  const prefixes = rules.flatMap((rule) => rule.prefixes ?? []);
  const starts = segmentStarts(prefixes.map((prefix) => spanOfPrefix(prefix.replaceAll(TENANT, tenant ?? ''))));
  const ranges: KeyRange[] = [];
  let opened: Uint8Array | null = null;
  for (const start of starts.map(bytesOf)) {
    if (allows(start)) {
      opened ??= start;
    } else if (opened !== null) {
      ranges.push({ key: opened, end: start });
      opened = null;
    }
  }
  return opened === null ? ranges : [...ranges, { key: opened, end: new Uint8Array() }];
}
