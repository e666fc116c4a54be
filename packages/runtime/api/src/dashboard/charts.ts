import { h, type ComponentChild } from 'preact';

const WIDTH = 240;

/** Draws a line chart without axes. Null values leave a gap. */
export function sparkline(values: readonly (number | null)[], label: string, height = 40): ComponentChild {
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
  return h(
    'svg',
    {
      class: 'spark',
      viewBox: `0 0 ${WIDTH} ${height}`,
      preserveAspectRatio: 'none',
      role: 'img',
      'aria-label': label,
    },
    h('path', { class: 'base', d: `M0 ${height - 1}H${WIDTH}` }),
    h('path', { class: 'line', d: runs.join('') }),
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
): ComponentChild {
  const size = 18;
  const width = members.length * size;
  return h(
    'svg',
    { class: 'dots', viewBox: `0 0 ${width} 40`, width, height: 40, role: 'img', 'aria-label': label },
    members.map(({ here, leads, spare }, i) =>
      h(
        'g',
        { transform: `translate(${i * size + size / 2} 20)` },
        leads ? h('circle', { class: 'ring', r: 7.5 }) : null,
        h('circle', { class: dotClass({ here, spare }), r: 4.5 }),
      ),
    ),
  );
}

function dotClass({ here, spare }: { readonly here: boolean; readonly spare: boolean | undefined }): string {
  if (!here) return 'away';
  return spare === true ? 'spare' : 'here';
}
