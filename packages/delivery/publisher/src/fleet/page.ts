import { releaseChart } from './chart.ts';
import type { FleetStatus } from './fleet-status.ts';
import { markup, type Markup } from './markup.ts';
import { summaryOf, tablesOf, type Cell, type Table } from './tables.ts';

const STYLE = markup`
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
h2 { margin: 2rem 0 0.5rem; font-size: 1.15rem; }
figure { margin: 1.5rem 0; }
section { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; }
th, td { padding: 0.3rem 0.75rem; border-bottom: 1px solid #8885; text-align: left; }
.number { text-align: right; font-variant-numeric: tabular-nums; }
.running { --color: #2b7bba; }
.recalled { --color: #e69f00; }
.failed { --color: #c9302c; }
figcaption span { border-bottom: 3px solid var(--color); }
svg text { fill: currentColor; font-size: 13px; }
svg rect { fill: var(--color); }
svg line { stroke: #888; }
`;

/** Renders the fleet as one HTML file that runs no script and loads nothing. */
export function fleetPage(status: FleetStatus): string {
  const { vendor, at, damaged } = status;
  const warning =
    damaged.length === 0 ? [] : [markup`<p><strong>Damaged reports that are left out: ${damaged.length}.</strong></p>`];
  return markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>The fleet of ${vendor}</title>
<style>${STYLE}</style>
</head>
<body>
<h1>The fleet of ${vendor}</h1>
<p>As of ${at.slice(0, 16).replace('T', ' ')} UTC. ${summaryOf(status)}</p>
${warning}${releaseChart(status.releases)}
${tablesOf(status).map(tableSection)}
</body>
</html>
`.html;
}

function tableSection({ title, columns, rows }: Table): Markup {
  if (rows.length === 0) return markup`<section><h2>${title}</h2><p>None.</p></section>\n`;
  const kind = (column: number): string => (typeof rows[0]?.[column] === 'number' ? 'number' : 'text');
  const head = columns.map((name, column) => markup`<th scope="col" class="${kind(column)}">${name}</th>`);
  const cell = (value: Cell, column: number): Markup => markup`<td class="${kind(column)}">${value}</td>`;
  return markup`<section><h2>${title}</h2><table>
<thead><tr>${head}</tr></thead>
<tbody>
${rows.map((row) => markup`<tr>${row.map(cell)}</tr>\n`)}</tbody>
</table></section>\n`;
}
