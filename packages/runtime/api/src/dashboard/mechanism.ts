import { facts, quiet, section, table } from '@hypersync/web/components';
import { ago, clock, figure } from '@hypersync/web/format';
import { leaderTimeline, type LeaderTerm } from '@hypersync/web/timeline';
import type { ComponentChild } from 'preact';
import type { Event as NodeEvent } from '../rest.ts';
import { titleOf, type FeedState } from './feed.ts';
import { figures } from './overview.ts';

const GUARANTEES: Readonly<Record<string, string>> = {
  'total-order': 'total order',
  register: 'linearizable register',
  causal: 'causal consistency',
  convergent: 'eventual consistency',
  approximate: 'approximate agreement',
};

/** Page with the running mechanism, its status and the history of its leaders. */
export function mechanism(known: FeedState, now: number): ComponentChild {
  const { cluster, events } = known;
  if (cluster === null) return quiet('The node has not reported its mechanism yet.');
  const { mechanism: running, status, epoch, leader, applied } = cluster;

  const history = leaderTermsOf(events, now);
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
              : 'The node has seen no leader since it started.',
          )
        : leaderTimeline(history),
      history.length < 2
        ? null
        : table('Leader history, newest first', ['Leader', '>Term', '>Since', '>Duration'], rowsOf(history)),
    ),
    status === null
      ? null
      : section('Mechanism status', facts(Object.entries(status.detail).map(([name, value]) => [name, String(value)]))),
  ];
}

/** Builds the leader history. Each leader change ends the previous entry. */
function leaderTermsOf(events: readonly NodeEvent[], now: number): readonly LeaderTerm[] {
  const changes = events.filter(({ id }) => id === 'leader.changed');
  return changes.map(({ at, facts: { leader, term } }, i) => {
    const next = changes[i + 1];
    return {
      leader: String(leader),
      term: Number(term),
      from: Date.parse(at),
      to: next === undefined ? now : Date.parse(next.at),
    };
  });
}

function rowsOf(history: readonly LeaderTerm[]): readonly (readonly ComponentChild[])[] {
  return history
    .slice(-12)
    .toReversed()
    .map(({ leader, term, from, to }) => [leader, figure(term), clock(from), ago(to - from)]);
}
