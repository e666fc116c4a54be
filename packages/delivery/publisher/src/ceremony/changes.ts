/** @file Describes what a key holder signs. Every line is derived from the documents themselves. */
import { isObject } from '@hypersync/base/shape';
import type { Ceremony } from './ceremony-file.ts';
import type { OfflineRole } from './deferral.ts';
import { describePermit } from './permit.ts';

/** Lists what a signature of a role would bring about. */
export function changesOf(ceremony: Ceremony, role: OfflineRole): readonly string[] {
  const lines = ceremony.bundle === null ? metadataChanges(ceremony, role) : describePermit(ceremony.bundle);
  // Control and bidirectional characters could hide a line on a terminal.
  return lines.map((line) =>
    line.replace(/[\p{C}\p{Zl}\p{Zp}]/gu, (one) => `\\u{${one.codePointAt(0)?.toString(16)}}`),
  );
}

/** Lists the differences between a role's published and proposed metadata, including the contents of its targets. */
function metadataChanges({ current, proposed, contents }: Ceremony, role: OfflineRole): readonly string[] {
  const lines = differences(role, current[role]?.signed.toJSON(), proposed[role]?.signed.toJSON());
  if (role === 'targets') {
    const [before = {}, after = {}] = [current, proposed].map(({ targets }) => targets?.signed.targets);
    for (const path of Object.keys({ ...before, ...after })) {
      // The archive is too large to review. The holder sees its digest, and the digests of its files in
      // installers.json.
      if (path === 'installer-archive.json') continue;
      const [old, next] = [before, after].map((targets) => contents.get(targets[path]?.hashes['sha512'] ?? ''));
      lines.push(...differences(path, old, next));
    }
  }
  return lines;
}

function differences(path: string, before: unknown, after: unknown): string[] {
  if (JSON.stringify(before) === JSON.stringify(after)) return [];
  if (Array.isArray(before) && Array.isArray(after)) return listDifferences(path, before, after);
  if (isObject(after) && (isObject(before) || (before === undefined && Object.keys(after).length > 0))) {
    const [old, next] = [new Map(Object.entries(before ?? {})), new Map(Object.entries(after))];
    const names = [...new Set([...old.keys(), ...next.keys()])];
    return names.flatMap((name) => differences(`${path}/${name}`, old.get(name), next.get(name)));
  }
  return [
    ...(before === undefined ? [] : [`- ${path}: ${JSON.stringify(before)}`]),
    ...(after === undefined ? [] : [`+ ${path}: ${JSON.stringify(after)}`]),
  ];
}

/** Shows the removed and added items, or both lists in full if the remaining items have moved. */
function listDifferences(path: string, before: readonly unknown[], after: readonly unknown[]): string[] {
  const [old = [], next = []] = [before, after].map((items) => items.map((item) => JSON.stringify(item)));
  const kept = new Set(next);
  const common = new Set(old.filter((item) => kept.has(item)));
  const order = (items: readonly string[]): string => items.filter((item) => common.has(item)).join();
  const isShown = order(old) === order(next) ? (item: string) => !common.has(item) : () => true;
  return [
    ...old.filter(isShown).map((item) => `- ${path}: ${item}`),
    ...next.filter(isShown).map((item) => `+ ${path}: ${item}`),
  ];
}
