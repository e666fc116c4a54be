import type { Member } from './api-types.ts';
import { g, h, type Child } from './dom.ts';
import type { FeedState } from './feed.ts';
import { bytes, duration, figure, plural } from './format.ts';
import { quiet, table } from './components.ts';

export function members({ cluster }: FeedState): Child {
  if (cluster === null) return quiet('The node has not reported its members yet.');
  const { leader, node, mayStillFail } = cluster;
  const heads = ['Member', 'State', 'Suspicion', '>Round trip', '>Queued', '>Dropped', '>Weight'];
  const rows = cluster.members.map((member) => [
    h('span', {}, member.id, member.id === leader ? h('em', { class: 'tag' }, 'leader') : null),
    ...peerCells(member),
    String(member.weight),
  ]);
  return [table(`Members as seen by node "${node}"`, heads, rows), quiet(outlook(mayStillFail))];
}

function outlook(mayStillFail: number): string {
  if (mayStillFail < 0) return 'The cluster has lost its quorum. It makes no decisions until enough members return.';
  if (mayStillFail === 0) return 'The cluster cannot tolerate another failure: it would lose its quorum.';
  return `The cluster tolerates the failure of any ${plural(mayStillFail, 'more member', 'more members')}.`;
}

function peerCells({ peer }: Member): readonly Child[] {
  if (peer === null) return ['this node', '', '', '', ''];
  const { connected, phi, roundTripMicros, queuedBytes, droppedMessages, problem } = peer;
  return [
    connected ? 'connected' : h('strong', { class: 'bad' }, `unreachable${problem === null ? '' : `: ${problem}`}`),
    suspicion(phi),
    roundTripMicros === null || !connected ? '–' : duration(roundTripMicros / 1_000_000),
    bytes(queuedBytes),
    figure(droppedMessages),
  ];
}

/** Draws the suspicion bar. A full bar is phi 8, the default `suspect_threshold`. */
function suspicion(phi: number | null): Child {
  const value = phi ?? 16;
  const label = phi === null ? 'no heartbeat received' : `phi ${figure(phi)}`;
  return g(
    'svg',
    { class: 'bar', viewBox: '0 0 80 6', width: 80, height: 6, role: 'img', 'aria-label': label },
    g('title', {}, label),
    g('rect', { class: 'base', width: 80, height: 6 }),
    g('rect', { class: value >= 8 ? 'full' : 'part', width: Math.min(80, value * 10).toFixed(1), height: 6 }),
  );
}
