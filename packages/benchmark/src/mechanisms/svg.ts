/** The data of `lineChart`. `x` and `y` are the labels of the axes. */
export interface Chart {
  readonly title: string;
  readonly x: string;
  readonly y: string;
  /** The points, sorted by x. All coordinates must be above zero. */
  readonly points: readonly { readonly x: number; readonly y: number }[];
}

const [WIDTH, HEIGHT] = [560, 320];
const MARGIN = { left: 64, right: 24, top: 40, bottom: 48 };

/**
 * Draws one line with labeled points as an SVG image that is legible on light and dark pages. Both axes are
 * logarithmic.
 */
export function lineChart({ title, x, y, points }: Chart): string {
  const across = scale(
    points.map((point) => point.x),
    MARGIN.left,
    WIDTH - MARGIN.right,
  );
  const up = scale([...points.map((point) => point.y), 1], HEIGHT - MARGIN.bottom, MARGIN.top);
  const at = points.map((point) => ({ ...point, left: across(point.x), top: up(point.y) }));
  const line = at.map(({ left, top }) => `${left},${top}`).join(' ');
  const marks = at.map(
    ({ left, top, y: value }) =>
      `<circle cx="${left}" cy="${top}" r="4"/><text x="${left}" y="${top - 10}" text-anchor="middle">${short(value)}</text>`,
  );
  const ticks = at.map(
    ({ left, x: value }) => `<text x="${left}" y="${HEIGHT - MARGIN.bottom + 18}" text-anchor="middle">${value}</text>`,
  );
  const [bottom, right] = [HEIGHT - MARGIN.bottom, WIDTH - MARGIN.right];
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="${escape(title)}">`,
    '<style>text{font:12px sans-serif;fill:#777}.title{font-size:14px;font-weight:bold}circle{fill:#2f7fd1}</style>',
    `<text class="title" x="${MARGIN.left}" y="22">${escape(title)}</text>`,
    `<path d="M${MARGIN.left} ${MARGIN.top}V${bottom}H${right}" fill="none" stroke="#777"/>`,
    `<polyline points="${line}" fill="none" stroke="#2f7fd1" stroke-width="2"/>`,
    ...marks,
    ...ticks,
    `<text x="${(MARGIN.left + right) / 2}" y="${HEIGHT - 10}" text-anchor="middle">${escape(x)} (log)</text>`,
    `<text transform="translate(18 ${(MARGIN.top + bottom) / 2}) rotate(-90)" text-anchor="middle">${escape(y)} (log)</text>`,
    '</svg>',
    '',
  ].join('\n');
}

/** The data of a chart with several named lines. `x` and `y` are the labels of the axes. */
export interface Lines {
  readonly title: string;
  readonly x: string;
  readonly y: string;
  /** Points in order of x. On logarithmic axes, all are above zero. */
  readonly lines: readonly {
    readonly name: string;
    readonly points: readonly { readonly x: number; readonly y: number }[];
  }[];
}

const LEGEND = 200;
const LEGEND_LINE = 16;

/** Draws several lines with a legend, on logarithmic axes. The y axis is labeled with powers of ten. */
export function linesChart({ title, x, y, lines }: Lines): string {
  const height = Math.max(HEIGHT, MARGIN.top + LEGEND_LINE * lines.length + MARGIN.bottom);
  const [bottom, right] = [height - MARGIN.bottom, WIDTH - MARGIN.right];
  const all = lines.flatMap(({ points }) => points);
  const decades = decadesOf(all.map((point) => point.y));
  const across = scale(
    all.map((point) => point.x),
    MARGIN.left,
    right,
  );
  const up = scale(decades, bottom, MARGIN.top);
  const drawn = drawLines(lines, across, up);
  const ticks = [...new Set(all.map((point) => point.x))].map(
    (value) => `<text x="${across(value)}" y="${bottom + 18}" text-anchor="middle">${value}</text>`,
  );
  const marks = decades.map(
    (value) => `<text x="${MARGIN.left - 6}" y="${up(value) + 4}" text-anchor="end">${value}</text>`,
  );
  return withAxes({ title, x: `${x} (log)`, y: `${y} (log)` }, height, [...drawn, ...ticks, ...marks]);
}

/** Like `linesChart`, but both axes are linear and start at zero. */
export function linearChart({ lines, ...labels }: Lines): string {
  const [bottom, right] = [HEIGHT - MARGIN.bottom, WIDTH - MARGIN.right];
  const all = lines.flatMap(({ points }) => points);
  const [xs, ys] = [stepsUpTo(all.map(({ x }) => x)), stepsUpTo(all.map(({ y }) => y))];
  const across: Scale = (value) => Math.round(MARGIN.left + (value / xs.at(-1)!) * (right - MARGIN.left));
  const up: Scale = (value) => Math.round(bottom - (value / ys.at(-1)!) * (bottom - MARGIN.top));
  return withAxes(labels, HEIGHT, [
    ...ys.map((value) => `<path d="M${MARGIN.left} ${up(value)}H${right}" stroke="#777" opacity=".2"/>`),
    ...drawLines(lines, across, up, 1.2),
    ...xs.map((value) => `<text x="${across(value)}" y="${bottom + 18}" text-anchor="middle">${value}</text>`),
    ...ys.map((value) => `<text x="${MARGIN.left - 6}" y="${up(value) + 4}" text-anchor="end">${value}</text>`),
  ]);
}

/** The data of `barChart`. */
export interface Bars {
  readonly title: string;
  readonly columns: readonly string[];
  /** The rows of one group stand under its name. A row has one value for each column. */
  readonly rows: readonly { readonly group: string; readonly name: string; readonly values: readonly number[] }[];
}

const BARS = { left: 170, column: 200, longest: 140, row: 19 };
/** A value that is this many times the next largest in its column would flatten the others, so its bar is broken. */
const OUTLIER = 5;

/** Columns of horizontal bars with their values. Each column has its own linear scale. */
export function barChart({ title, columns, rows }: Bars): string {
  const leftOf = (column: number): number => BARS.left + column * BARS.column;
  const limits = columns.map((_, column) => {
    const [largest = 1, next = largest] = rows.map(({ values }) => values[column]!).sort((a, b) => b - a);
    return largest > OUTLIER * next ? 1.3 * next : largest;
  });
  let top = MARGIN.top + 8;
  const drawn = columns.map((name, column) => `<text x="${leftOf(column)}" y="${top}">${escape(name)}</text>`);
  for (const [group, members] of Map.groupBy(rows, (row) => row.group)) {
    top += BARS.row + 6;
    drawn.push(`<text x="10" y="${top}" style="font-weight:bold">${escape(group)}</text>`);
    for (const { name, values } of members) {
      top += BARS.row;
      drawn.push(`<text x="20" y="${top}">${escape(name)}</text>`);
      for (const [column, value] of values.entries()) drawn.push(drawBar(leftOf(column), top, value, limits[column]!));
    }
  }
  return picture(title, leftOf(columns.length), top + BARS.row, drawn);
}

function drawBar(left: number, baseline: number, value: number, limit: number): string {
  const length = Math.ceil(BARS.longest * Math.min(1, value / limit));
  const gaps = value > limit ? ` stroke-dasharray="${length - 24} 4 4 4"` : '';
  const bar = `<path d="M${left} ${baseline - 4}h${length}" stroke="#2f7fd1" stroke-width="12"${gaps}/>`;
  return `${bar}<text x="${left + length + 5}" y="${baseline}">${short(value)}</text>`;
}

type Scale = (value: number) => number;

function drawLines(lines: Lines['lines'], across: Scale, up: Scale, width = 2): string[] {
  const right = WIDTH - MARGIN.right;
  return lines.map(({ name, points }, i) => {
    const colour = `hsl(${Math.round((360 * i) / lines.length)} 65% 50%)`;
    const way = points.map((point) => `${across(point.x)},${up(point.y)}`).join(' ');
    const top = MARGIN.top + LEGEND_LINE * i + 4;
    return [
      `<polyline points="${way}" fill="none" stroke="${colour}" stroke-width="${width}"/>`,
      `<path d="M${right + 20} ${top}h16" stroke="${colour}" stroke-width="3"/>`,
      `<text x="${right + 42}" y="${top + 4}">${escape(name)}</text>`,
    ].join('');
  });
}

function withAxes({ title, x, y }: Omit<Lines, 'lines'>, height: number, drawn: readonly string[]): string {
  const [bottom, right] = [height - MARGIN.bottom, WIDTH - MARGIN.right];
  return picture(title, WIDTH + LEGEND, height, [
    `<path d="M${MARGIN.left} ${MARGIN.top}V${bottom}H${right}" fill="none" stroke="#777"/>`,
    ...drawn,
    `<text x="${(MARGIN.left + right) / 2}" y="${height - 10}" text-anchor="middle">${escape(x)}</text>`,
    `<text transform="translate(18 ${(MARGIN.top + bottom) / 2}) rotate(-90)" text-anchor="middle">${escape(y)}</text>`,
  ]);
}

function picture(title: string, width: number, height: number, drawn: readonly string[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${width} ${height}" role="img" aria-label="${escape(title)}">`,
    '<style>text{font:12px sans-serif;fill:#777}.title{font-size:14px;font-weight:bold}</style>',
    `<text class="title" x="${MARGIN.left}" y="22">${escape(title)}</text>`,
    ...drawn,
    '</svg>',
    '',
  ].join('\n');
}

/** Returns up to seven round numbers at equal distances, from zero to the largest value or beyond. */
function stepsUpTo(values: readonly number[]): number[] {
  const largest = values.reduce((most, value) => Math.max(most, value), 1);
  const decade = 10 ** Math.floor(Math.log10(largest / 6));
  const step = decade * ([1, 2, 5].find((factor) => 6 * factor * decade >= largest) ?? 10);
  return Array.from({ length: Math.ceil(largest / step) + 1 }, (_, i) => Number((i * step).toPrecision(3)));
}

/** Powers of ten around the values. */
function decadesOf(values: readonly number[]): number[] {
  const [low, high] = [Math.floor(Math.log10(Math.min(...values))), Math.ceil(Math.log10(Math.max(...values)))];
  return Array.from({ length: Math.max(1, high - low) + 1 }, (_, i) => Number(`1e${low + i}`));
}

function scale(values: readonly number[], from: number, to: number): Scale {
  const logs = values.map(Math.log);
  const [least, most] = [Math.min(...logs), Math.max(...logs)];
  const room = most === least ? 1 : most - least;
  return (value) => Math.round(from + ((Math.log(value) - least) / room) * (to - from));
}

/** Formats a figure for a chart or a table. */
export function short(value: number): string {
  if (value >= 100_000) return value.toLocaleString('en-US', { notation: 'compact' });
  return value >= 100 ? Math.round(value).toLocaleString('en-US') : value.toFixed(1);
}

function escape(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('"', '&quot;');
}
