import { h, type ComponentChild } from 'preact';
import { clock } from './format.ts';

/** The size of the drawing, and the gap between two bands, in the units of its view box. */
const WIDTH = 1000;
const HEIGHT = 26;
const GAP = 1.5;
/** The number of colors that the style sheet has for bands. */
const SHADES = 4;

/** A period with one leader. */
export interface LeaderTerm {
  readonly leader: string;
  readonly term: number;
  /** Milliseconds since the Unix epoch. */
  readonly from: number;
  readonly to: number;
}

/** Draws a timeline of leaders, with band widths proportional to their time in office. */
export function leaderTimeline(history: readonly LeaderTerm[]): ComponentChild {
  const [first, last] = [history[0], history.at(-1)];
  if (first === undefined || last === undefined) return null;
  const whole = Math.max(1, last.to - first.from);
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
      h('span', {}, 'now'),
    ),
  );
}
