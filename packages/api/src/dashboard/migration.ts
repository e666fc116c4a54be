import type { Cluster } from './api-types.ts';
import { h, type Child } from './dom.ts';
import { eventList } from './events.ts';
import { titleOf, type FeedState } from './feed.ts';
import { plural, quoted, sentence } from './format.ts';
import { command, quiet, section } from './components.ts';

const PHASES: readonly (readonly [Cluster['migration'], string, string])[] = [
  ['preparing', 'Prepare', 'Every member loads the target mechanism and reports whether it is ready.'],
  ['sealing', 'Seal', 'The cluster commits a decision that ends the epoch. Nothing changes before that.'],
  ['draining', 'Catch up', 'The new epoch is running, and lagging members are catching up.'],
];

export function migration(known: FeedState, now: number): Child {
  const { cluster, migration: progress, events } = known;
  if (cluster === null) return quiet('The node has not reported its epoch yet.');
  const { epoch, mechanism, migration: phase } = cluster;
  const behind = progress?.behind ?? [];
  const at = PHASES.findIndex(([id]) => id === phase);
  const epochs = events.filter(({ id }) => id.startsWith('epoch.') || id === 'members.changed');
  return [
    h(
      'p',
      { class: 'lead' },
      `Epoch ${epoch} runs ${titleOf(known, mechanism.id)}. ${phase === 'idle' ? 'No migration is in progress.' : ''}`,
    ),
    h(
      'ol',
      { class: 'phases' },
      PHASES.map(([id, title, text], i) =>
        h(
          'li',
          {
            class: i < at ? 'past' : i === at ? 'present' : 'next',
            'aria-current': id === phase && 'step',
          },
          h('b', {}, title),
          h('span', {}, text),
        ),
      ),
    ),
    behind.length === 0
      ? null
      : h('p', {}, `${sentence(plural(behind.length, 'member is', 'members are'))} catching up: ${quoted(behind)}.`),
    section(
      'Epochs',
      epochs.length === 0 ? quiet('No epoch has begun since the node started.') : eventList(epochs, now),
    ),
    section(
      'Migrate the cluster',
      h('p', {}, 'Plan the migration first. Planning changes nothing.'),
      command('hypersync migrate plan --to <mechanism>'),
      command('hypersync migrate start --to <mechanism>'),
    ),
  ];
}
