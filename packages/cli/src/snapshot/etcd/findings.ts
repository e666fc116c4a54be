/** @file Says what an import of an etcd snapshot leaves out. */
import { formatSize, LIMITS } from '@hypersync/base';
import type { EtcdSnapshotFile } from '@hypersync/etcd-api/snapshot';
import { RESERVED_PREFIX } from '@hypersync/kv-model';
import { counted } from '../../commands/personal-data/shared.ts';
import type { Context } from '../../context.ts';
import { printableKey } from './printable-key.ts';
import { leaseText, type EtcdSurvey, type UnfitKey } from './survey.ts';

/** The field `etcd` of the JSON result. */
export interface Findings {
  readonly checksum: boolean;
  readonly bytes: number;
  readonly leases: number;
  readonly leftOut: LeftOut;
  readonly unfitKeys: readonly UnfitKey[];
  readonly unfitLeases: readonly string[];
}

interface LeftOut {
  readonly history: number;
  readonly users: number;
  readonly roles: number;
  readonly members: number;
  readonly alarms: number;
  readonly buckets: readonly string[];
  readonly remainingTtls: number;
  readonly missingLeases: number;
}

/** Prints the findings about a file that has been surveyed, and returns them. */
export function reportFindings({ report }: Context, file: EtcdSnapshotFile, survey: EtcdSurvey): Findings {
  const { hasChecksum, leases, users, roles, members, alarms, unknownBuckets } = file.facts;
  const leftOut: LeftOut = {
    history: file.history,
    users,
    roles,
    members,
    alarms,
    buckets: unknownBuckets.map(printableKey),
    remainingTtls: leases.filter(({ remainingSeconds }) => remainingSeconds > 0).length,
    missingLeases: survey.missingLeases,
  };
  const { bytes, unfitKeys } = survey;
  const unfitLeases = [...survey.unfitLeases].map(leaseText);
  report.note(['An import leaves out:', ...leftOutLines(leftOut)].join('\n  '));
  for (const warning of warningsOf(file, survey)) report.warn(warning);
  if (unfitKeys.length + unfitLeases.length > 0) report.note('It cannot take:');
  for (const key of unfitKeys) report.note(`  The key "${key.key}" of revision ${key.modRevision}: ${why(key)}.`);
  for (const id of unfitLeases) report.note(`  The lease ${id}: its ID collides or its TTL is too long.`);
  return { checksum: hasChecksum, bytes, leases: survey.leases.size, leftOut, unfitKeys, unfitLeases };
}

function leftOutLines({ history, users, roles, members, alarms, ...rest }: LeftOut): string[] {
  const { buckets, remainingTtls, missingLeases } = rest;
  return [
    `The history, ${counted(history, 'earlier change')}. Watchers must list their keys again.`,
    users + roles > 0 && `etcd's ${counted(users, 'user')} and ${counted(roles, 'role')}.`,
    members > 0 && `etcd's ${counted(members, 'member')}.`,
    alarms > 0 && `etcd's ${counted(alarms, 'alarm')}. Check with etcdctl alarm list that none reports corruption.`,
    ...buckets.map((name) => `The unknown bucket "${name}".`),
    remainingTtls > 0 && `The remaining time of ${counted(remainingTtls, 'lease')}. Each TTL starts again.`,
    missingLeases > 0 &&
      `The lease ID of ${counted(missingLeases, 'key')} whose lease is gone. Such a key never expires.`,
  ].filter((line) => line !== false);
}

function warningsOf({ facts }: EtcdSnapshotFile, { largestBytes }: EtcdSurvey): string[] {
  return [
    !facts.hasChecksum &&
      "The file has no checksum, so a damaged value goes unnoticed. A copy of member/snap/db also lacks the writes that are only in etcd's log. Prefer etcdctl snapshot save.",
    facts.isAuthEnabled &&
      'etcd restricted access by user and role. Give its clients certificates or tokens, and restrict them with an access policy.',
    largestBytes > LIMITS.defaultStoreRequestBytes &&
      `The largest key has ${formatSize(largestBytes)} with its value. To let clients write that much, raise the limit with hypersync quota set --request-size.`,
  ].filter((line) => line !== false);
}

function why({ reason, keyBytes, valueBytes }: UnfitKey): string {
  switch (reason) {
    case 'key-too-long':
      return `it has ${keyBytes} bytes, and the limit is ${LIMITS.storeKeyBytes}`;
    case 'reserved':
      return `the prefix ${RESERVED_PREFIX} is reserved`;
    case 'value-too-large':
      return `it has ${keyBytes + valueBytes} bytes with its value, and the limit is ${LIMITS.storeRequestBytes}`;
    case 'lease':
      return 'its lease cannot be taken';
  }
}
