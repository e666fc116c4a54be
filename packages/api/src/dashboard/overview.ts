import type { Second } from './api-types.ts';
import { memberDots, sparkline } from './charts.ts';
import { h, type Child } from './dom.ts';
import { eventList } from './events.ts';
import type { FeedState } from './feed.ts';
import { ago, day, duration, figure, word } from './format.ts';
import { measure, quiet, section } from './components.ts';

const WINDOW = 300;

/** Page with the key figures, the latest events and the license expiry. */
export function overview(known: FeedState, now: number): Child {
  const { cluster, events } = known;
  return [
    cluster === null ? null : figures(known),
    section(
      'Latest events',
      events.length === 0 ? quiet('There are no events yet.') : eventList(events.slice(-6), now),
      h('p', {}, h('a', { href: '#/events' }, 'All events')),
    ),
    section('License', expiries(known, now)),
  ];
}

export function figures({ cluster, seconds }: FeedState): HTMLElement {
  const { members, leader, mayStillFail } = cluster!;
  const here = members.filter(({ peer }) => peer === null || peer.connected);
  const decisions = seconds.map((second) => second.decisions);
  const needed = here.length - mayStillFail;
  const rate =
    decisions.slice(-10).reduce((sum, count) => sum + count, 0) / Math.max(1, Math.min(10, decisions.length));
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
    measure('Reachable members', `${here.length} of ${members.length}`, [
      memberDots(
        dots,
        dots.map(({ id, here: isHere }) => `node "${id}" ${isHere ? 'is reachable' : 'is unreachable'}`).join(', '),
      ),
      quiet(leader === null ? 'no leader' : `leader: ${leader}`),
    ]),
    measure('Fault tolerance', mayStillFail < 0 ? '–' : String(mayStillFail), [
      memberDots(
        here.map(({ id }, i) => ({ id, here: i < needed, leads: false })),
        `${needed} needed for a quorum`,
      ),
      quiet(mayStillFail < 0 ? 'quorum lost' : `${word(needed)} needed for a quorum`),
    ]),
  );
}

/** Pads a series to five minutes, with the newest value on the right. */
function inWindow(values: readonly (number | null)[]): readonly (number | null)[] {
  return [...Array.from({ length: Math.max(0, WINDOW - values.length) }, () => null), ...values];
}

/** Returns the latency of the most recent second that had proposals. */
function latest(seconds: readonly Second[], which: 'median' | 'p99'): number | null {
  return seconds.findLast((second) => second[which] !== null)?.[which] ?? null;
}

function expiries({ installation }: FeedState, now: number): HTMLElement {
  if (installation === null) return quiet('The installation details have not loaded yet.');
  const { license, title } = installation;
  if (license === null) return quiet(`The ${title} tier requires no license.`);
  const left = Date.parse(license.expires) - now;
  const when = left < 0 ? `expired ${ago(-left)} ago` : `expires in ${ago(left)}, on ${day(license.expires)}`;
  return h('p', {}, `The license of ${license.customer} ${when}. Expiry never stops a running cluster.`);
}
