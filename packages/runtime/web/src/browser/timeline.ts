import { g, h, type Child } from './dom.ts';
import { clock } from './format.ts';

export interface LeaderTerm {
  readonly leader: string;
  readonly term: number;
  /** Milliseconds since the Unix epoch. */
  readonly from: number;
  readonly to: number;
}

/** Draws a timeline of leaders, with band widths proportional to their time in office. */
export function leaderTimeline(history: readonly LeaderTerm[]): Child {
  const [first, last] = [history[0], history.at(-1)];
  if (first === undefined || last === undefined) return null;
  const whole = Math.max(1, last.to - first.from);
  const leaders = [...new Set(history.map(({ leader }) => leader))].sort();
  const band = ({ leader, term, from, to }: LeaderTerm): Element => {
    const [x, width] = [((from - first.from) / whole) * 1000, ((to - from) / whole) * 1000];
    const title = `Node "${leader}", term ${term}, from ${clock(from)} to ${clock(to)}`;
    return g(
      'g',
      { class: `shade${leaders.indexOf(leader) % 4}` },
      g(
        'rect',
        { x: x.toFixed(1), y: 0, width: Math.max(1.5, width - 1.5).toFixed(1), height: 26 },
        g('title', {}, title),
      ),
    );
  };
  return h(
    'figure',
    { class: 'timeline' },
    g(
      'svg',
      {
        viewBox: '0 0 1000 26',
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
      leaders.map((leader, i) => h('span', { class: 'key' }, h('i', { class: `shade${i % 4}` }), leader)),
      h('span', {}, 'now'),
    ),
  );
}
