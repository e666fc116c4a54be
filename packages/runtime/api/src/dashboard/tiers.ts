import { facts, quiet, section, table } from '@hypersync/web/components';
import { day, figure } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import { titleOf, type FeedState } from './feed.ts';

/** Page with the installed tier, what the next tier adds, and the mechanisms of every tier. */
export function tiers(known: FeedState): ComponentChild {
  const { tiers: all, mechanisms, installation } = known;
  if (all.length === 0 || installation === null) return quiet('The catalog has not loaded yet.');
  const own = all.findIndex(({ installed }) => installed);
  const [present, next] = [all[own], all[own + 1]];
  const added = next?.mechanisms.filter((id) => present?.mechanisms.includes(id) !== true) ?? [];

  const { license, maxNodes } = installation;
  return [
    facts([
      ['Installed tier', present?.title ?? '–'],
      ['Audience', present?.audience ?? '–'],
      ['Maximum cluster size', maxNodes === 0 ? 'no limit' : `${maxNodes} nodes`],
      ['Support', present?.support === '' ? 'none' : (present?.support ?? '–')],
      ['License', license === null ? 'not required' : `${license.customer}, ${license.serial}`],
      ...(license === null ? [] : [['Expires', license.expires === null ? 'never' : day(license.expires)] as const]),
    ]),
    next === undefined
      ? null
      : h(
          'p',
          { class: 'lead' },
          `${next.title} would add ${added.length === 0 ? 'no mechanism' : added.map((id) => titleOf(known, id)).join(', ')}`,
          next.maxNodes === present?.maxNodes
            ? '.'
            : ` and ${next.maxNodes === 0 ? 'clusters of any size' : `clusters of up to ${next.maxNodes} nodes`}.`,
        ),
    section('All tiers', matrix(all, mechanisms)),
    quiet('The other tiers are shown as they were when this runtime was built. Your vendor may have changed them.'),
  ];
}

function matrix(all: FeedState['tiers'], mechanisms: FeedState['mechanisms']): ComponentChild {
  const mark = (has: boolean): ComponentChild =>
    has ? h('span', { class: 'yes' }, h('span', { class: 'hidden' }, 'yes')) : h('span', { class: 'hidden' }, 'no');
  const rows = mechanisms.map(({ id, title, installed }) => [
    h('span', {}, title, installed === null ? null : h('em', { class: 'tag' }, installed)),
    ...all.map((tier) => mark(tier.mechanisms.includes(id))),
  ]);
  const limits = ['Maximum nodes', ...all.map(({ maxNodes }) => (maxNodes === 0 ? 'any' : figure(maxNodes)))];
  const heads = ['Mechanism', ...all.map(({ title, installed }) => (installed ? `${title} ●` : title))];
  return table('Mechanisms by tier; ● marks the installed tier', heads, [...rows, limits]);
}
