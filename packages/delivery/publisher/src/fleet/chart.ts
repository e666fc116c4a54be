import { releaseLabel } from '@hypersync/manifest';
import type { FleetRelease } from './fleet-status.ts';
import { markup, type Markup } from './markup.ts';

const MAX_RELEASES = 20;
const MAX_LABEL_LENGTH = 22;
const WIDTH = 880;
const LABEL_WIDTH = 180;
/** The length of the longest bar, which leaves room for its caption. */
const BAR_WIDTH = 480;
const ROW_HEIGHT = 48;
const BAR_HEIGHT = 16;

/** Draws two bars for each of the newest releases: the hosts that run it, and those on which it failed. */
export function releaseChart(releases: readonly FleetRelease[]): Markup {
  if (releases.length === 0) return markup``;
  const shown = releases.slice(0, MAX_RELEASES);
  const longest = Math.max(1, ...shown.flatMap(({ hosts, failedHosts }) => [hosts, failedHosts]));
  const length = (hosts: number): number => (hosts === 0 ? 0 : Math.max(2, Math.round((BAR_WIDTH * hosts) / longest)));
  const height = shown.length * ROW_HEIGHT;
  const omitted =
    releases.length > shown.length ? ` The table also lists ${releases.length - shown.length} older releases.` : '';
  return markup`<figure>
<svg viewBox="0 0 ${WIDTH} ${height}" role="img" aria-label="Hosts and failures by release">
${shown.map((release, row) => releaseRow(release, row, length))}
<line x1="${LABEL_WIDTH}" x2="${LABEL_WIDTH}" y2="${height}"/>
</svg>
<figcaption>Hosts that <span class="running">run each release</span>, those among them
<span class="recalled">with a recalled version</span>, and hosts <span class="failed">on which it failed</span>.${omitted}</figcaption>
</figure>`;
}

function releaseRow(release: FleetRelease, row: number, length: (hosts: number) => number): Markup {
  const { hosts, recalledHosts, failedHosts } = release;
  const label = releaseLabel(release);
  const short = label.length > MAX_LABEL_LENGTH ? `${label.slice(0, MAX_LABEL_LENGTH - 1)}…` : label;
  const bar = (kind: string, y: number, count: number): Markup =>
    markup`<rect class="${kind}" x="${LABEL_WIDTH}" y="${y}" width="${length(count)}" height="${BAR_HEIGHT}"/>`;
  const caption = (y: number, count: number, text: string): Markup =>
    markup`<text x="${LABEL_WIDTH + length(count) + 6}" y="${y + BAR_HEIGHT - 3}">${count} ${text}</text>`;
  const recalled = recalledHosts === 0 ? '' : `, ${recalledHosts} with a recall`;
  const second = BAR_HEIGHT + 2;
  return markup`<g transform="translate(0 ${row * ROW_HEIGHT + 6})"><title>Release ${label}</title>
<text x="${LABEL_WIDTH - 8}" y="${BAR_HEIGHT - 3}" text-anchor="end">${short}</text>
${bar('running', 0, hosts)}${bar('recalled', 0, recalledHosts)}${caption(0, hosts, `running${recalled}`)}
${failedHosts === 0 ? [] : [bar('failed', second, failedHosts), caption(second, failedHosts, 'failed')]}</g>`;
}
