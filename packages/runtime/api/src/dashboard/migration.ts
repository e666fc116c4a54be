import { command, quiet, section, table } from '@hypersync/web/components';
import { plural, quoted, sentence } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import { eventList } from './events.ts';
import { titleOf, type Cluster, type FeedState } from './feed.ts';

const PHASES: readonly (readonly [Cluster['migration'], string, string])[] = [
  ['preparing', 'Prepare', 'Every member loads the target mechanism and reports whether it is ready.'],
  ['sealing', 'Seal', 'The cluster commits a decision that ends the epoch. Nothing changes before that.'],
  ['draining', 'Catch up', 'The new epoch is running, and lagging members are catching up.'],
];

/** Page with the progress of a migration, and the epochs since the node started. */
export function migration(known: FeedState, now: number): ComponentChild {
  const { cluster, migration: progress, events } = known;
  if (cluster === null) return quiet('The node has not reported its epoch yet.');
  const { epoch, mechanism, migration: phase, migrationTarget: target } = cluster;
  const behind = progress?.behind ?? [];
  const at = PHASES.findIndex(([id]) => id === phase);
  const epochs = events.filter(({ id }) => id.startsWith('epoch.') || id === 'members.changed');
  return [
    h(
      'p',
      { class: 'lead' },
      `Epoch ${epoch} runs ${titleOf(known, mechanism.id)}. ${describeProgress(cluster, known)}`,
    ),
    h(
      'ol',
      { class: 'phases' },
      PHASES.map(([id, title, text], i) =>
        h(
          'li',
          {
            class: i < at ? 'past' : i === at ? 'present' : 'next',
            'aria-current': id === phase ? 'step' : undefined,
          },
          h('b', {}, title),
          h('span', {}, text),
        ),
      ),
    ),
    behind.length === 0
      ? null
      : h('p', {}, `${sentence(plural(behind.length, 'member is', 'members are'))} catching up: ${quoted(behind)}.`),
    target === null ? null : readiness(target, titleOf(known, target.mechanism)),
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

function describeProgress({ migration: phase, migrationTarget: target }: Cluster, known: FeedState): string {
  if (phase === 'idle') return 'No migration is in progress.';
  if (phase === 'draining' || target === null) return '';
  return `The cluster is migrating to ${titleOf(known, target.mechanism)}.`;
}

function readiness({ epoch, members }: NonNullable<Cluster['migrationTarget']>, title: string): ComponentChild {
  const rows = members.map(({ id, ready }) => [id, ready ? 'ready' : h('strong', { class: 'bad' }, 'not ready')]);
  return section('Readiness', table(`Members of epoch ${epoch}, with ${title}`, ['Member', 'State'], rows));
}
