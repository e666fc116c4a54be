import { h, type ComponentChild } from 'preact';
import { clock } from './format.ts';
import type { LeaderTerm } from './health.ts';

/** The size of the drawing, and the gap between two bands, in the units of its view box. */
const WIDTH = 1000;
const HEIGHT = 26;
const GAP = 1.5;
/** The number of colors that the style sheet has for bands. */
const SHADES = 4;

/**
 * Draws a timeline of leaders. A time without a leader stays empty.
 *
 * @param until The time of the data, by the server's clock.
 */
export function leaderTimeline(history: readonly LeaderTerm[], until: number): ComponentChild {
  const [first] = history;
  if (first === undefined) return null;
  const whole = Math.max(1, until - first.from);
  const leaders = [...new Set(history.map(({ leader }) => leader))].sort();
  const band = ({ leader, term, from, to }: LeaderTerm): ComponentChild => {
    const [x, width] = [((from - first.from) / whole) * WIDTH, ((to - from) / whole) * WIDTH];
    const title = `Node "${leader}", term ${term}, from ${clock(from)} to ${clock(to)}`;
    return h(
      'g',
      { class: `shade${leaders.indexOf(leader) % SHADES}` },
      h(
        'rect',
        { x: x.toFixed(1), y: 0, width: Math.max(GAP, width - GAP).toFixed(1), height: HEIGHT },
        h('title', {}, title),
      ),
    );
  };
  return h(
    'figure',
    { class: 'timeline' },
    h(
      'svg',
      {
        viewBox: `0 0 ${WIDTH} ${HEIGHT}`,
        preserveAspectRatio: 'none',
        role: 'img',
        'aria-label': `Timeline of ${history.length} leader terms`,
      },
      history.map(band),
    ),
    h(
      'figcaption',
      {},
      h('span', {}, clock(first.from)),
      leaders.map((leader, i) => h('span', { class: 'key' }, h('i', { class: `shade${i % SHADES}` }), leader)),
      h('span', {}, clock(until)),
    ),
  );
}
