import { command, quiet, section, table } from '@hypersync/web/components';
import { clock, quoted } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import { eventList } from './events.ts';
import { titleOf, type FeedState } from './feed.ts';
import { viewIn } from './health.ts';
import type { MigrationView } from './status/cluster-view.ts';

const PHASES: readonly (readonly [MigrationView['phase'], string, string])[] = [
  ['preparing', 'Prepare', 'Every member loads the target mechanism and reports whether it is ready.'],
  ['sealing', 'Seal', 'The cluster commits a decision that ends the epoch. Nothing changes before that.'],
  ['draining', 'Catch up', 'The new epoch is running, and lagging members are catching up.'],
];

/** Page with the progress of a migration, and the epochs since the node started. */
export function migration(known: FeedState, now: number): ComponentChild {
  const { cluster, events } = known;
  if (cluster === null) return quiet('The node has not reported its epoch yet.');
  const { epoch, mechanism, migrationTarget } = cluster;
  const view = viewIn(known, cluster).migration;
  const at = PHASES.findIndex(([id]) => id === view?.phase);
  const history = events.filter(({ id }) => /^(epoch|migration|members)\./.test(id));
  const last = history.findLast(({ id }) => id === 'epoch.began' || id === 'migration.failed');
  const missing = view === null ? (migrationTarget?.members.filter(({ ready }) => !ready) ?? []) : [];
  const state = view?.headline ?? 'No migration is in progress.';
  return [
    h('p', { class: 'lead' }, `Epoch ${epoch} runs ${titleOf(known, mechanism.id)}. ${state}`),
    view === null && last?.id === 'migration.failed'
      ? h('p', { class: 'bad' }, `${clock(last.at)}: ${last.text}`)
      : null,
    h(
      'ol',
      { class: 'phases' },
      PHASES.map(([, title, text], i) =>
        h(
          'li',
          {
            class: i < at ? 'past' : i === at ? 'present' : 'next',
            'aria-current': i === at ? 'step' : undefined,
          },
          h('b', {}, title),
          h('span', {}, text),
        ),
      ),
    ),
    missing.length === 0
      ? null
      : h('p', {}, `These members have not been heard in this epoch: ${quoted(missing.map(({ id }) => id))}.`),
    view === null ? null : readiness(view),
    section(
      'Epochs and migrations',
      history.length === 0 ? quiet("The node's latest events show no change of epoch.") : eventList(history, now),
      quiet(
        'A refused migration appears only on the node that was asked to start it, and not if the command stopped before that.',
      ),
    ),
    section(
      'Migrate the cluster',
      h('p', {}, 'Plan the migration first. Planning changes nothing.'),
      command('hypersync migrate plan --to <mechanism>'),
      command('hypersync migrate start --to <mechanism>'),
    ),
  ];
}

function readiness({ members }: MigrationView): ComponentChild {
  const rows = members.map(({ id, progress }) => [
    id,
    progress === 'ready' ? progress : h('strong', { class: 'bad' }, progress),
  ]);
  return rows.length === 0 ? null : section('Readiness', table('Members of the new epoch', ['Member', 'State'], rows));
}
