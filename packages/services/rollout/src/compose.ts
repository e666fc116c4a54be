/** @file Decides which nodes of a Compose project `deploy.sh` may replace. It does no I/O. */
import { mayStop } from '@hypersync/base/may-stop';
import { combineJudgements } from './health.ts';
import type { Judgement } from './report.ts';

/** What a node has told the probe in its container. */
export type View =
  | { readonly kind: 'judgement'; readonly judgement: Judgement; readonly members: readonly string[] }
  /** The access policy denies the node's own certificate. */
  | { readonly kind: 'denied'; readonly isReady: boolean };

/**
 * Whether a node is down, can stop without breaking the quorum, or is needed for the quorum. In doubt, a node is
 * `needed`.
 */
export type Role = 'down' | 'spare' | 'needed';

/**
 * Returns the role of one service's node.
 * @param services The services of the project that are nodes.
 * @param views The view of each service that has answered.
 */
export function roleOf(service: string, services: readonly string[], views: ReadonlyMap<string, View>): Role {
  const answers = [...views].flatMap(([name, view]) => (view.kind === 'judgement' ? { name, ...view } : []));
  const judgements = answers.map(({ judgement }) => judgement);
  // A node that has not answered is assumed to have its service's name as its ID. If other nodes show that IDs and
  // names differ, it cannot be identified and counts as needed.
  const idOf = (name: string): string => answers.find((one) => one.name === name)?.judgement.node ?? name;
  const id = idOf(service);
  if (answers.some(({ name }) => idOf(name) !== name) && !answers.some(({ name }) => name === service)) return 'needed';

  const hidden = [...views].flatMap(([name, view]) => (view.kind === 'denied' && view.isReady ? name : []));
  const ready = [...hidden, ...judgements.flatMap(({ node, isReady }) => (isReady ? node : []))];
  const members = [...new Set(answers.length > 0 ? answers.flatMap((one) => one.members) : services)];
  const health = combineJudgements(members, { judgements, hidden, isStopping: (one) => !ready.includes(one) });
  const isSpare = mayStop(id, health, { allowDowntime: false });

  const peers = judgements.filter(({ node }) => node !== id);
  const isDownForPeers = peers.length > 0 ? !peers.some(({ up }) => up.includes(id)) : isSpare;
  if (!ready.includes(id) && isDownForPeers) return 'down';
  return isSpare ? 'spare' : 'needed';
}
