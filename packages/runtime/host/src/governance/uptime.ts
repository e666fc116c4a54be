import { WHOLE } from '@hypersync/governance';
import type { Member, NodeId } from '@hypersync/interface';

/**
 * Decides each member's uptime as the weighted median of the committed reports. The reporters must hold more than two
 * thirds of the weight. Faulty members then hold less than half of the reporters' weight, so the median lies between
 * two honest reports. With fewer reports, the result is empty.
 *
 * @param reports The uptimes that each reporter has observed, in the order of `members`.
 */
export function decideUptimes(
  members: readonly Member[],
  reports: ReadonlyMap<NodeId, readonly number[]>,
): ReadonlyMap<NodeId, number> {
  const reporters = members.filter(({ id }) => reports.get(id)?.length === members.length);
  const reported = weightOf(reporters);
  if (3 * reported <= 2 * weightOf(members)) return new Map();
  const medianAt = (index: number): number => {
    const votes = reporters.map(({ id, weight }) => ({ weight, uptime: Math.min(reports.get(id)![index]!, WHOLE) }));
    let below = 0;
    return votes.sort((a, b) => a.uptime - b.uptime).find(({ weight }) => 2 * (below += weight) > reported)!.uptime;
  };
  return new Map(members.map(({ id }, index) => [id, medianAt(index)]));
}

const weightOf = (members: readonly Member[]): number => members.reduce((sum, { weight }) => sum + weight, 0);
