/** @file Describes security settings, and the difference between two sets of them. */
import { diff } from 'node:util';
import { describeSettings, type SecurityReport, type SecuritySettings } from '@hypersync/host';
import { plain } from '../../report.ts';

/** The number of unchanged lines that are shown around a change of the policy. */
const CONTEXT_LINES = 2;

const onOff = (isOn: boolean): string => (isOn ? 'on' : 'off');
const prefixList = (prefixes: readonly string[]): string =>
  prefixes.length === 0 ? 'none' : prefixes.map((prefix) => JSON.stringify(prefix)).join(', ');

/** Returns each setting but the policy, by a flag of `access set` that changes it. */
export function settingRows({ personalData, multiSignatures, audit }: SecuritySettings): readonly [string, string][] {
  return [
    ['personal-data', onOff(personalData)],
    ['multi-signatures', onOff(multiSignatures)],
    ['audit-reads', prefixList(audit.reads)],
    ['audit-writes', prefixList(audit.writes)],
    ['audit-retention-days', String(audit.retentionDays ?? 'forever')],
    ['audit-when-full', audit.whenFull],
    ['audit-checkpoints', onOff(audit.checkpoints)],
  ];
}

/** Returns the lines that differ, marked with `-` and `+`. It is empty if nothing but line ends differs. */
export function differenceLines(before: SecuritySettings, after: SecuritySettings): readonly string[] {
  const previous = new Map(settingRows(before));
  const changed = settingRows(after).filter(([name, value]) => previous.get(name) !== value);
  const settings = changed.flatMap(([name, value]) => [`- ${name}: ${previous.get(name)}`, `+ ${name}: ${value}`]);
  const revocations = [
    ...revokedLines(before)
      .filter((line) => !revokedLines(after).includes(line))
      .map((line) => `- ${line}`),
    ...revokedLines(after)
      .filter((line) => !revokedLines(before).includes(line))
      .map((line) => `+ ${line}`),
  ];
  return [...settings, ...revocations, ...policyDifference(before.policy, after.policy)].map(plain);
}

/** Returns one line for each revoked certificate. */
export function revokedLines({ revoked = [] }: SecuritySettings): readonly string[] {
  return revoked.map(({ name, sha256 }) => plain(`revoked: ${name}, key ${sha256.slice(0, 12)}`));
}

function policyDifference(before: string | null, after: string | null): readonly string[] {
  if (before === after) return [];
  const linesOf = (text: string | null): string[] => (text === null ? [] : text.trimEnd().split(/\r?\n/));
  const edits = diff(linesOf(before), linesOf(after));
  const isShown = (at: number): boolean =>
    edits.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(([operation]) => operation !== 0);
  return edits.flatMap(([operation, line], at) => {
    if (!isShown(at)) return [];
    const text = `${['+', ' ', '-'][operation + 1]} ${line}`;
    return at > 0 && !isShown(at - 1) ? ['  ...', text] : [text];
  });
}

/** Returns a sentence for each difference and problem in a report. */
export function findingLines(report: SecurityReport): readonly string[] {
  const { differences, tokenDifferences = [], problems, isApiOpen, hasPolicy } = report;
  const lines = differences.map(
    ({ member, settings }) => `Node "${member}" differs from this node in ${describeSettings(settings)}.`,
  );
  if (lines.length > 0) lines.push('Make their files agree, or let the cluster decide with hypersync access adopt.');
  for (const member of tokenDifferences) lines.push(`Node "${member}" differs from this node in its token file.`);
  if (tokenDifferences.length > 0) lines.push('Give every member the same entries, or a revoked token may still work.');
  if (isApiOpen === true) {
    const caller = hasPolicy ? 'the client "local"' : 'an administrator';
    lines.push(`The REST API is open: every user of its host is ${caller}. To close it, set security.api_tokens_file.`);
  }
  return [...lines, ...problems.map(({ message }) => message)].map(plain);
}
