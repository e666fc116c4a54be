import { measure, quiet, section } from '@hypersync/web/components';
import { ago, bytes, day, duration, figure, plural } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { MemberHealth } from '../rest.ts';
import { memberDots, sparkline } from './charts.ts';
import { eventList } from './events.ts';
import type { FeedState } from './feed.ts';
import type { Cluster } from './status/cluster-view.ts';
import { viewIn } from './health.ts';
import { memberTable } from './members.ts';
import { upgradeSection } from './upgrade.ts';

/** A chart spans at least this many seconds, and grows to five minutes as the node's history does. */
const MIN_WINDOW = 60;
/** The rate is averaged over few seconds, so that it drops to zero soon after the cluster stops. */
const RATE_SECONDS = 3;

/** Page with the key figures, the latest events and the license expiry. */
export function overview(known: FeedState, now: number): ComponentChild {
  const { cluster, events } = known;
  return [
    cluster === null
      ? null
      : [
          figures(known),
          section('Members', memberTable(cluster, viewIn(known, cluster))),
          upgradeSection(cluster),
          usage(cluster),
        ],
    section(
      'Latest events',
      events.length === 0 ? quiet('There are no events yet.') : eventList(events.slice(-6), now),
      h('p', {}, h('a', { href: '#/events' }, 'All events')),
    ),
    section('License', expiries(known, now)),
  ];
}

/** Shows the decision rate, the latency, the members that are up and the fault tolerance. */
export function figures(known: FeedState): ComponentChild {
  const { cluster, seconds } = known;
  const { leader, members, tolerance } = viewIn(known, cluster!);
  const here = members.filter(({ state }) => state === 'up');
  const decisions = seconds.map((second) => second.decisions);
  const recent = decisions.slice(-RATE_SECONDS);
  const rate = recent.reduce((sum, count) => sum + count, 0) / Math.max(1, recent.length);
  const [median, p99] = [latest(seconds, 'median'), latest(seconds, 'p99')];
  const dots = members.map((member) => ({ id: member.id, here: here.includes(member), leads: member.id === leader }));
  return h(
    'dl',
    { class: 'measures' },
    measure('Decisions per second', figure(rate), [
      sparkline(inWindow(decisions), 'Decisions per second over the last five minutes'),
      quiet(`peak of ${figure(Math.max(0, ...decisions))} in the last five minutes`),
    ]),
    measure('Latency', median === null ? '–' : duration(median), [
      sparkline(inWindow(seconds.map((second) => second.median)), 'Median latency over the last five minutes'),
      quiet(p99 === null ? 'no proposals at this node in the last five minutes' : `99th percentile: ${duration(p99)}`),
    ]),
    measure('Members up', `${here.length} of ${members.length}`, [
      memberDots(dots, members.map(({ id, state }) => `node "${id}": ${state}`).join(', ')),
      quiet(leader === null ? 'no leader' : `leader: ${leader}`),
    ]),
    toleranceMeasure(tolerance, here),
  );
}

function toleranceMeasure(mayStillFail: number | null, up: readonly MemberHealth[]): ComponentChild {
  if (mayStillFail === null) return measure('Fault tolerance', '–', quiet('unknown to this node'));
  if (mayStillFail < 0) return measure('Fault tolerance', '–', h('p', { class: 'bad' }, 'no quorum in reach'));
  const needed = up.length - mayStillFail;
  const dots = up.map(({ id }, i) => ({ id, here: true, spare: i >= needed, leads: false }));
  const text = `${plural(mayStillFail, 'more member', 'more members')} may fail`;
  return measure('Fault tolerance', String(mayStillFail), [memberDots(dots, text), quiet(text)]);
}

/** The share of the quota from which the page warns. */
const NEARLY_FULL = 0.8;

function usage({ state }: Cluster): ComponentChild {
  if (state == null) return null;
  const share = state.bytes / state.quotaBytes;
  const text = `${bytes(state.bytes)} of the quota of ${bytes(state.quotaBytes)} is used (${Math.floor(100 * share)}%).`;
  const warning = share < NEARLY_FULL ? null : h('b', { class: 'bad' }, ' Writes are refused at the quota.');
  return section(
    'State',
    h('meter', { value: Math.min(1, share), high: NEARLY_FULL, optimum: 0, 'aria-label': 'Share of the quota in use' }),
    h('p', {}, text, warning, ' ', h('a', { href: '#/keys' }, 'Browse the keys')),
  );
}

/** Pads a short series, with the newest value on the right. */
function inWindow(values: readonly (number | null)[]): readonly (number | null)[] {
  return [...Array.from({ length: Math.max(0, MIN_WINDOW - values.length) }, () => null), ...values];
}

/** Returns the latency of the most recent second that had proposals. */
function latest(seconds: FeedState['seconds'], which: 'median' | 'p99'): number | null {
  return seconds.findLast((second) => second[which] !== null)?.[which] ?? null;
}

function expiries({ installation }: FeedState, now: number): ComponentChild {
  if (installation === null) return quiet('The installation details have not loaded yet.');
  const { license, title } = installation;
  if (license === null) return quiet(`The ${title} tier requires no license.`);
  if (license.expires === null) return h('p', {}, `The license of ${license.customer} has no end date.`);
  const left = Date.parse(license.expires) - now;
  const when = left < 0 ? `expired ${ago(-left)} ago` : `expires in ${ago(left)}, on ${day(license.expires)}`;
  return h('p', {}, `The license of ${license.customer} ${when}. Expiry never stops a running cluster.`);
}
