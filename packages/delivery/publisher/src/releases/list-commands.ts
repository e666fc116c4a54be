/** @file The commands that show releases and channels. */
import { parseTier, releaseLabel } from '@hypersync/manifest';
import type { Command } from 'commander';
import type { AddCommand } from '../cli/command.ts';
import { describeChannels, formatTiers } from '../publication/publication-plan.ts';
import { readState } from '../tree/catalog-state.ts';
import type { ReleaseSummary } from './diff.ts';
import { readHistory, type ReleaseHistory } from './history.ts';
import { channelsBehind, describeBehind } from './release-lines/behind-stable.ts';

const EMPTY = 'Nothing is published yet.';
const MAX_LISTED_CHANGES = 4;

/** Adds `channel list`, `release list` and `release diff`. */
export function addListCommands(channel: Command, release: Command, add: AddCommand): void {
  add(channel, 'list', 'list the channels and their rollouts', ['hyper-publish channel list'], async (context) => {
    const workspace = await context.workspace({ readOnly: true });
    const { tree } = workspace.paths;
    const history = readHistory(workspace);
    const behind = channelsBehind({ tree, artifacts: [], state: readState(tree, workspace.vendor) });
    context.console.result(
      { kind: 'release-history', ...history, behind },
      [...describeChannels(history.channels), ...describeBehind(behind)].join('\n') || EMPTY,
    );
  });
  add(
    release,
    'list',
    'list the releases, what each one changes, and the channels',
    ['hyper-publish release list'],
    async (context) => {
      const { summarizeReleases } = await import('./diff.ts');
      const workspace = await context.workspace({ readOnly: true });
      const [history, summaries] = [readHistory(workspace), summarizeReleases(workspace)];
      const releases = history.releases.map((one) => ({ ...one, ...summaries.get(one.number) }));
      const width = Math.max(0, ...releases.map(({ name }) => name?.length ?? 0));
      const lines = releases.map(
        (one) =>
          `${String(one.number).padStart(5)}  ${(one.name ?? '').padEnd(width)}  ${one.issued.slice(0, 10)}  ${describeRelease(one)}${one.publishedBy === undefined ? '' : `; by ${one.publishedBy}`}`,
      );
      context.console.result(
        { kind: 'release-history', ...history, releases },
        [...lines, ...describeChannels(history.channels)].join('\n') || EMPTY,
      );
    },
  );
  add(
    release,
    'diff <from> <to>',
    'show the packages, settings and limits in which two releases differ',
    ['hyper-publish release diff 2026.4 2027.1'],
    async (context, _flags, [from = '', to = '']) => {
      const { diffReleases } = await import('./diff.ts');
      const diff = diffReleases(await context.workspace({ readOnly: true }), from, to);
      const [a, b] = [releaseLabel(diff.from), releaseLabel(diff.to)];
      const lines =
        diff.tiers.length === 0
          ? [`Releases ${a} and ${b} have the same packages, settings and limits.`]
          : [`From release ${a} to release ${b}`, ...formatTiers(diff.tiers)];
      context.console.result({ kind: 'release-diff', ...diff }, lines.join('\n'));
    },
  );
}

/** Adds `release show` and `release sbom`. */
export function addDescribeCommands(release: Command, add: AddCommand): void {
  add(
    release,
    'show <release>',
    'show the packages of a release with their tiers, commits and recalls, and its channels, notes and publisher',
    ['hyper-publish release show 2027.1'],
    async (context, _flags, [name = '']) => {
      const { formatDetails, releaseDetails } = await import('./describe.ts');
      const details = releaseDetails(await context.workspace({ readOnly: true }), name);
      context.console.result({ kind: 'release-details', ...details }, formatDetails(details));
    },
  );
  add<{ tier?: string }>(
    release,
    'sbom <release>',
    'print the CycloneDX SBOM of a release, with the published installer and its Node.js',
    ['hyper-publish release sbom 2027.1 > sbom.cdx.json', 'hyper-publish release sbom 2027.1 --tier PRO'],
    async (context, flags, [name = '']) => {
      const { releaseSbom } = await import('./describe.ts');
      const tier = flags.tier === undefined ? null : parseTier(flags.tier);
      const { release, sbom } = releaseSbom(await context.workspace({ readOnly: true }), name, tier);
      context.console.result({ kind: 'release-sbom', release, tier, sbom: JSON.parse(sbom) }, sbom.trimEnd());
    },
  ).option('--tier <tier>', 'list only what this tier installs (default: all tiers)');
}

/** Adds `release log`. */
export function addLogCommand(release: Command, add: AddCommand): void {
  const summary = 'list every change of the tree, with its time, its command and who ran it';
  add(release, 'log', summary, ['hyper-publish release log'], async (context) => {
    const { readLog } = await import('../tree/change-log.ts');
    const changes = readLog((await context.workspace({ readOnly: true })).paths.tree);
    const lines = changes.flatMap(({ time, command, publishedBy, details }) => [
      `${time}  ${command ?? 'a program'}  by ${publishedBy}`,
      ...details.map((detail) => `  ${detail}`),
    ]);
    context.console.result({ kind: 'change-log', changes }, lines.join('\n') || 'No change is recorded.');
  });
}

function describeRelease(release: ReleaseHistory['releases'][number] & Partial<ReleaseSummary>): string {
  const { number, base = null, changes = [], copyOf, retired, step } = release;
  const more = changes.length > MAX_LISTED_CHANGES ? [`and ${changes.length - MAX_LISTED_CHANGES} more changes`] : [];
  const listed = [...changes.slice(0, MAX_LISTED_CHANGES), ...more].join(', ');
  const parts: string[] = [];
  if (base === null) parts.push(listed);
  else if (changes.length > 0) parts.push(`against release ${base}: ${listed}`);
  if (copyOf !== null || changes.length === 0) parts.push(`the contents of release ${copyOf ?? base}`);
  const required = step === number ? ' (required)' : ` (required, as release ${step})`;
  return `${parts.join('; ')}${step === undefined ? '' : required}${retired ? ' (retired)' : ''}`;
}
