import type { ClusterCheck, MemberCheck } from '@hypersync/api/rest';
import { codes, HyperSyncError } from '@hypersync/base';
import { secondsFlag, type Context } from '../context.ts';
import { remoteOf, type NodeFlags } from '../remote/endpoints.ts';
import { plain, quotedList, table, type Style } from '../report.ts';

export interface CheckFlags extends NodeFlags {
  readonly timeout?: string;
}

const DIGEST_LENGTH = 16;

/** Has every member verify its files, and compares their states. Exits with an error unless all are sound. */
export async function check(context: Context, flags: CheckFlags): Promise<number> {
  const { report } = context;
  const timeoutMs = 1000 * secondsFlag(flags.timeout ?? '5m', '--timeout', { least: 1, most: 3600 });
  const remote = remoteOf(context, flags);
  report.note('Asking the members to verify their files.');
  const result = await remote.withExtraTime(timeoutMs).call('checkCluster', { query: { timeoutMs } });
  report.result({ schemaVersion: 1, kind: 'check', ...result }, checkText(result, report.style));
  const problem = problemOf(result);
  if (problem === null) return 0;
  report.note(`${problem.code}: ${problem.message}\nWhat to do: ${problem.hint}`);
  return problem.exitCode;
}

function checkText({ isSound, epoch, logIndex, members }: ClusterCheck, style: Style): string {
  const rows = members.map((member) => [
    member.id,
    member.state,
    member.digest?.slice(0, DIGEST_LENGTH) ?? '-',
    filesText(member),
  ]);
  const details = members.flatMap(({ id, damage, problem }) =>
    [...damage.map((finding) => finding.problem), ...(problem === null ? [] : [problem])].map((text) =>
      style.yellow(`Node "${id}": ${plain(text)}`),
    ),
  );
  const where = logIndex === null ? `in epoch ${epoch}` : `after log entry ${logIndex} of epoch ${epoch}`;
  const verdict = members.some(({ state }) => state === 'not-compared')
    ? 'The files of all members are intact. Under this mechanism their states may differ, and are not compared.'
    : `All members have intact files, and the same state ${where}.`;
  const heading = ['member', 'state', 'digest', 'files'].map(style.bold);
  return [table([heading, ...rows.map((row) => row.map(plain))]), '', ...(isSound ? [style.green(verdict)] : details)]
    .join('\n')
    .trimEnd();
}

function filesText({ damage, repaired, problem }: MemberCheck): string {
  if (damage.some(({ file }) => file !== null)) return 'damaged';
  if (repaired > 0) return `${repaired} repaired`;
  return problem === null ? 'intact' : '-';
}

function problemOf({ isSound, logIndex, members }: ClusterCheck): HyperSyncError | null {
  if (isSound) return null;
  const named = (matches: (member: MemberCheck) => boolean): string =>
    quotedList(members.filter(matches).map(({ id }) => id));
  const has = (matches: (member: MemberCheck) => boolean): boolean => members.some(matches);
  if (has(differs))
    return new HyperSyncError(
      codes.storageCorrupt,
      `The state of ${named(differs)} differs from that of the majority.`,
      {
        hint:
          logIndex === null
            ? 'Save what such a member has with hypersync snapshot save --api URL. Then remove it with --allow-weaker, and add it again with an empty data directory.'
            : 'Such a member stops serving and fetches the state of the majority. Run hypersync status on it, and then check again.',
      },
    );
  if (has(isDisputed))
    return new HyperSyncError(
      codes.storageCorrupt,
      `The states of ${named(isDisputed)} differ, and no majority says which is right.`,
      {
        hint: 'Start the members that are down, and check again. If there are none, save a backup from each member with hypersync snapshot save --api URL, compare them, and replace the members that are wrong.',
      },
    );
  if (has(isDamaged))
    return new HyperSyncError(codes.storageCorrupt, `Damage on ${named(isDamaged)} is not repaired.`, {
      hint: 'Run hypersync status on that member. It shows whether the repair is in progress, or the steps to take.',
    });
  return new HyperSyncError(codes.nodeNotRunning, `Not every member could be checked: ${named(isUnchecked)}.`, {
    hint: 'Start or upgrade these members, wait until hypersync status shows them as up, and check again.',
  });
}

const differs = ({ state }: MemberCheck): boolean => state === 'differs';
const isDisputed = ({ state }: MemberCheck): boolean => state === 'disputed';
const isDamaged = ({ damage }: MemberCheck): boolean => damage.length > 0;
const isUnchecked = ({ state, problem }: MemberCheck): boolean => state === 'unknown' || problem !== null;
