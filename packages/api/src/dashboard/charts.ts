import { g, h, type Child } from '@hypersync/web/dom';
import { clock } from '@hypersync/web/format';

const WIDTH = 240;

/** Draws a line chart without axes. Null values leave a gap. */
export function sparkline(values: readonly (number | null)[], label: string, height = 40): Element {
  // Scale to the 95th percentile, so that one outlier does not flatten the rest. Higher values are clipped.
  const sorted = values.filter((value) => value !== null && value > 0).toSorted((a, b) => a! - b!);
  const highest = 1.15 * (sorted[Math.floor(sorted.length * 0.95)] ?? 1);
  const x = (i: number): number => (i * WIDTH) / Math.max(1, values.length - 1);
  const y = (value: number): number => height - 2 - Math.min(1, value / highest) * (height - 4);
  const runs: string[] = [];
  let run: string[] = [];
  for (const [i, value] of [...values, null].entries()) {
    if (value !== null) run.push(`${x(i).toFixed(1)} ${y(value).toFixed(1)}`);
    else if (run.length > 0) {
      runs.push(`M${run.join('L')}`);
      run = [];
    }
  }
  return g(
    'svg',
    {
      class: 'spark',
      viewBox: `0 0 ${WIDTH} ${height}`,
      preserveAspectRatio: 'none',
      role: 'img',
      'aria-label': label,
    },
    g('path', { class: 'base', d: `M0 ${height - 1}H${WIDTH}` }),
    g('path', { class: 'line', d: runs.join('') }),
  );
}

/** Draws each member as a dot: filled if it is up, hollow if it is spare or down, with a ring if it is the leader. */
export function memberDots(
  members: readonly {
    readonly id: string;
    readonly here: boolean;
    readonly leads: boolean;
    readonly spare?: boolean;
  }[],
  label: string,
): Element {
  const size = 18;
  const width = members.length * size;
  return g(
    'svg',
    { class: 'dots', viewBox: `0 0 ${width} 40`, width, height: 40, role: 'img', 'aria-label': label },
    members.map(({ here, leads, spare }, i) =>
      g(
        'g',
        { transform: `translate(${i * size + size / 2} 20)` },
        leads ? g('circle', { class: 'ring', r: 7.5 }) : null,
        g('circle', { class: !here ? 'away' : spare === true ? 'spare' : 'here', r: 4.5 }),
      ),
    ),
  );
}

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
