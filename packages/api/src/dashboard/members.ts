import type { Member } from './answers.ts';
import { g, h, type Child } from './dom.ts';
import type { Known } from './feed.ts';
import { bytes, duration, figure, sentence, word } from './format.ts';
import { quiet, table } from './parts.ts';

export function members({ cluster }: Known): Child {
  if (cluster === null) return quiet('The node has not told its members yet.');
  const { leader, node, mayStillFail } = cluster;
  const heads = ['Member', 'State', 'Suspicion', '>Round trip', '>Waiting', '>Dropped', '>Weight'];
  const rows = cluster.members.map((member) => [
    h('span', {}, member.id, member.id === leader ? h('em', { class: 'tag' }, 'leads') : null),
    ...peerCells(member, node),
    String(member.weight),
  ]);
  return [table(`As ${node} sees them`, heads, rows), quiet(outlook(mayStillFail))];
}

function outlook(mayStillFail: number): string {
  if (mayStillFail < 0) return 'Too many are away: nothing is decided until some are back.';
  if (mayStillFail === 0) return 'Every one that is here is needed: if one more fails, nothing is decided.';
  return `${sentence(word(mayStillFail))} more may fail, whoever it is, and the others go on.`;
}

function peerCells({ peer }: Member, node: string): readonly Child[] {
  if (peer === null) return [`here: this is ${node}`, '', '', '', ''];
  const { connected, phi, roundTripMicros, queuedBytes, droppedMessages, problem } = peer;
  return [
    connected ? 'connected' : h('strong', { class: 'bad' }, `away${problem === null ? '' : `: ${problem}`}`),
    suspicion(phi),
    roundTripMicros === null || !connected ? '–' : duration(roundTripMicros / 1_000_000),
    bytes(queuedBytes),
    figure(droppedMessages),
  ];
}

/** The whole bar is phi 8, where a member counts as suspect unless `suspect_threshold` says otherwise. */
function suspicion(phi: number | null): Child {
  const value = phi ?? 16;
  const label = phi === null ? 'never heard' : `phi ${figure(phi)}`;
  return g(
    'svg',
    { class: 'bar', viewBox: '0 0 80 6', width: 80, height: 6, role: 'img', 'aria-label': label },
    g('title', {}, label),
    g('rect', { class: 'base', width: 80, height: 6 }),
    g('rect', { class: value >= 8 ? 'full' : 'part', width: Math.min(80, value * 10).toFixed(1), height: 6 }),
  );
}
