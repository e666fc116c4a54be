import { facts, quiet, section, table } from '@hypersync/web/components';
import { ago, clock, figure } from '@hypersync/web/format';
import type { LeaderTerm } from '@hypersync/web/health';
import { leaderTimeline } from '@hypersync/web/timeline';
import type { ComponentChild } from 'preact';
import { titleOf, type FeedState } from './feed.ts';
import { viewIn } from './health.ts';
import { figures } from './overview.ts';
import { leaderTermsOf } from './status/leader-terms.ts';

const GUARANTEES: Readonly<Record<string, string>> = {
  'total-order': 'total order',
  register: 'linearizable register',
  causal: 'causal consistency',
  convergent: 'eventual consistency',
  approximate: 'approximate agreement',
};

/** Page with the running mechanism, its status and the history of its leaders. */
export function mechanism(known: FeedState): ComponentChild {
  const { cluster, events } = known;
  if (cluster === null) return quiet('The node has not reported its mechanism yet.');
  const { mechanism: running, status, epoch, applied } = cluster;
  const { leader } = viewIn(known, cluster);
  const now = Date.parse(cluster.at);
  const history = leaderTermsOf(events, leader, now);
  return [
    figures(known),
    facts([
      ['Mechanism', `${titleOf(known, running.id)} ${running.version}`],
      ['Guarantee', GUARANTEES[running.guarantee] ?? running.guarantee],
      ['Epoch', figure(epoch)],
      ['Leader', leader ?? 'none'],
      ['Term or view', status === null ? '–' : figure(status.term)],
      ['Role of this node', status?.role ?? 'not running'],
      ['Decisions applied', figure(applied)],
    ]),
    section(
      'Leaders',
      history.length === 0
        ? quiet(
            status?.detail['rotatesLeader'] === true
              ? 'The members take turns as leader.'
              : "The node's latest events show no change of leader.",
          )
        : leaderTimeline(history, now),
      history.length < 2
        ? null
        : table('Leader history, newest first', ['Leader', '>Term', '>Since', '>Duration'], rowsOf(history)),
    ),
    status === null
      ? null
      : section('Mechanism status', facts(Object.entries(status.detail).map(([name, value]) => [name, String(value)]))),
  ];
}

function rowsOf(history: readonly LeaderTerm[]): readonly (readonly ComponentChild[])[] {
  return history
    .slice(-12)
    .toReversed()
    .map(({ leader, term, from, to }) => [leader, figure(term), clock(from), ago(to - from)]);
}
