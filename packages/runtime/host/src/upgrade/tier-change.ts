/** @file What must happen before a cluster can run another tier. */
import type { OfferedTier } from '@hypersync/base/updater';
import type { NodeId } from '@hypersync/interface';
import { tierName, type TierId } from '@hypersync/manifest';
import { quoted } from './turn.ts';

interface TierAnswer {
  readonly offer: { readonly tier?: OfferedTier | undefined } | null;
  readonly running: { readonly tier?: string | undefined } | null;
}

interface TierRequest {
  readonly tier: string;
  /** The running mechanism. */
  readonly mechanism: string;
  /** The mechanism that the cluster is to run with the new tier, if it is another. */
  readonly migratesTo: string | undefined;
}

/** Returns what prevents a change of tier, and whether the migration must come before the members restart. */
export function planTierChange(
  answers: ReadonlyMap<NodeId, TierAnswer>,
  { tier, mechanism, migratesTo = mechanism }: TierRequest,
): { readonly migratesFirst: boolean; readonly problems: readonly string[] } {
  const answered = [...answers].filter(([, { offer }]) => offer !== null);
  const offered = answered.flatMap(([, { offer }]) => offer?.tier ?? []);
  // A node or an updater of a release before 0.6.0 ignores the tier in a request.
  const unable = answered.filter(([, { offer, running }]) => offer?.tier?.id !== tier || running?.tier === undefined);
  if (unable.length > 0) {
    const problem = `These members or their updaters are too old to change the tier: ${quoted(unable.map(([id]) => id))}. First run hypersync upgrade, and hyper-install self-update on their hosts.`;
    return { migratesFirst: false, problems: [problem] };
  }
  const problems = offered.flatMap((one) => [
    ...mechanismProblem(one, migratesTo, { isRunning: migratesTo === mechanism, members: answers.size }),
    ...sizeProblem(one, answers.size),
  ]);
  const lacksRunning = offered.some(({ mechanisms }) => !mechanisms.some(({ id }) => id === mechanism));
  return { migratesFirst: lacksRunning && migratesTo !== mechanism, problems: [...new Set(problems)] };
}

function mechanismProblem(
  { id: tier, mechanisms }: OfferedTier,
  wanted: string,
  { isRunning, members }: { readonly isRunning: boolean; readonly members: number },
): readonly string[] {
  const found = mechanisms.find(({ id }) => id === wanted);
  if (found === undefined) {
    const lack = `${tierName(tier as TierId)} does not include ${wanted}${isRunning ? ', which the cluster runs' : ''}.`;
    const choices = mechanisms.map(({ id }) => id).join(', ');
    return [`${lack} To migrate first, pass --mechanism with one of: ${choices}.`];
  }
  const { minNodes, maxNodes } = found;
  if (isRunning || (members >= minNodes && (maxNodes === 0 || members <= maxNodes))) return [];
  const need = members < minNodes ? `at least ${minNodes}` : `at most ${maxNodes}`;
  return [`The mechanism ${wanted} needs ${need} members, but the cluster has ${members}.`];
}

function sizeProblem({ id, maxNodes }: OfferedTier, members: number): readonly string[] {
  if (maxNodes === 0 || members <= maxNodes) return [];
  return [
    `${tierName(id as TierId)} allows ${maxNodes} members with this license, but the cluster has ${members}. First remove ${members - maxNodes} of them with hypersync members remove NAME.`,
  ];
}
