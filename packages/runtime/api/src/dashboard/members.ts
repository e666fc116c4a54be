import { quiet, section, table } from '@hypersync/web/components';
import { bytes, duration, figure, plural } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { MemberHealth, Peer } from '../rest.ts';
import type { FeedState } from './feed.ts';
import { viewIn } from './health.ts';
import type { Cluster, ClusterView } from './status/cluster-view.ts';
import { releaseCell, upgradeSection } from './upgrade.ts';

/** Page with the state of each member, and this node's connections to them. */
export function members(known: FeedState): ComponentChild {
  const { cluster } = known;
  if (cluster === null) return quiet('The node has not reported its members yet.');
  const view = viewIn(known, cluster);
  const heads = ['Peer', 'Suspicion', '>Round trip', '>Queued', '>Dropped'];
  const rows = cluster.members.flatMap(({ id, peer }) => (peer === null ? [] : [[id, ...peerCells(peer)]]));
  return [
    memberTable(cluster, view),
    view.tolerance === null ? null : quiet(outlook(view.tolerance)),
    upgradeSection(cluster),
    rows.length === 0 ? null : section('Connections', table(`Connections from node "${cluster.node}"`, heads, rows)),
  ];
}

/** The state, address, release, version and lag of each member. */
export function memberTable(cluster: Cluster, { leader, members: all }: ClusterView): ComponentChild {
  const { node } = cluster;
  const total = all.reduce((sum, { votingWeight }) => sum + votingWeight, 0);
  const rows = all.map((member) => {
    const { id, state, address, versions, lag, votingWeight } = member;
    return [
      h(
        'span',
        { class: state !== 'up' ? 'bad' : undefined },
        id,
        id === leader ? h('em', { class: 'tag' }, 'leader') : null,
      ),
      stateCell(member),
      address === '' ? '–' : address,
      releaseCell(cluster, id),
      versions === null ? '–' : `${versions.runtime}, plugin ${versions.plugin}`,
      // The last report of a member that is down says nothing about what it has now.
      lag === null || state === 'unreachable' || state === 'failed' ? '–' : figure(lag),
      `${figure((100 * votingWeight) / Math.max(1, total))}%`,
    ];
  });
  const heads = ['Member', 'State', 'Address', 'Release', 'Version', '>Lag', '>Votes'];
  return table(`Members as seen by node "${node}". Lag is counted in decisions.`, heads, rows);
}

function stateCell({ state, problem }: MemberHealth): ComponentChild {
  if (state === 'up') return 'up';
  return [h('strong', { class: 'bad' }, state), h('small', { class: 'why' }, problem)];
}

function outlook(mayStillFail: number): string {
  if (mayStillFail < 0) return 'This node reaches no quorum. Either too many members are down, or it is cut off.';
  if (mayStillFail === 0) return 'The cluster cannot tolerate another failure: it would lose its quorum.';
  return `The cluster tolerates ${plural(mayStillFail, 'more failure', 'more failures')}, whichever members fail.`;
}

function peerCells({ connected, phi, roundTripMicros, queuedBytes, droppedMessages }: Peer): readonly ComponentChild[] {
  return [
    suspicion(phi),
    roundTripMicros === null || !connected ? '–' : duration(roundTripMicros / 1_000_000),
    bytes(queuedBytes),
    figure(droppedMessages),
  ];
}

/** The default `suspect_threshold`, at which the suspicion bar is full. */
const SUSPECT_PHI = 8;

/** Draws the suspicion bar. A peer that has never sent a heartbeat gets a full bar. */
function suspicion(phi: number | null): ComponentChild {
  const share = Math.min(1, (phi ?? SUSPECT_PHI) / SUSPECT_PHI);
  const label = phi === null ? 'no heartbeat received' : `phi ${figure(phi)}`;
  return h(
    'svg',
    { class: 'bar', viewBox: '0 0 80 6', width: 80, height: 6, role: 'img', 'aria-label': label },
    h('title', {}, label),
    h('rect', { class: 'base', width: 80, height: 6 }),
    h('rect', { class: share === 1 ? 'full' : 'part', width: (80 * share).toFixed(1), height: 6 }),
  );
}
