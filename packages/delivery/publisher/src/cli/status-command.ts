import { parseTier, tierName } from '@hypersync/manifest';
import type { Command } from 'commander';
import { formatExpiries } from '../expiry.ts';
import { licenseExpiryPhrase, MAX_LISTED } from '../licenses/status.ts';
import { describeMirror } from '../mirrors/commands.ts';
import type { MirrorStatus } from '../mirrors/sync.ts';
import { describeChannels } from '../publication/publication-plan.ts';
import { describeBehind } from '../releases/release-lines/behind-stable.ts';
import type { WorkspaceStatus } from '../status.ts';
import type { AddCommand } from './command.ts';

/** Adds the `status` command. */
export function addStatusCommand(program: Command, add: AddCommand): void {
  add(
    program,
    'status',
    'show what is published, what is waiting and what expires when; needs no passphrase',
    ['hyper-publish status', 'hyper-publish status --output json'],
    async (context) => {
      const { workspaceStatus } = await import('../status.ts');
      const workspace = await context.workspace({ readOnly: true });
      const status = workspaceStatus(workspace);
      const mirrors = await (await import('../mirrors/sync.ts')).mirrorStatuses(workspace);
      const warnings = [...status.warnings, ...mirrors.flatMap(mirrorWarnings)];
      context.console.result({ kind: 'publisher-status', ...status, mirrors, warnings }, formatStatus(status, mirrors));
      for (const warning of warnings) context.console.warning(warning);
    },
  );
}

function mirrorWarnings({ name, state }: MirrorStatus): readonly string[] {
  if (state === 'current') return [];
  return [`The mirror ${name} ${state === 'behind' ? 'is' : 'may be'} behind. Run: hyper-publish mirror sync ${name}`];
}

function formatStatus(status: WorkspaceStatus, mirrors: readonly MirrorStatus[]): string {
  const { vendor, registry, release } = status;
  const tiers = status.tiers.map(({ title, published, packages, missing }) => {
    const lacks = missing.length === 0 ? '' : `; lacks ${missing.join(', ')}`;
    return `${title.padEnd(12)} ${published ? `published, ${packages} packages` : 'not published'}${lacks}`;
  });
  const yanked = status.yanked.map((yank) => `${yank.package}@${yank.version} (${yank.level}): ${yank.reason}`);
  return [
    `${vendor} at ${registry}: ${release === 0 ? 'nothing is published yet' : `the newest is release ${release}`}.`,
    ...describeChannels(status.channels ?? {}),
    ...describeBehind(status.behind ?? {}),
    ...installScriptLines(status),
    section('Tiers', tiers),
    section('Mirrors', mirrors.map(describeMirror)),
    section('Unpublished builds', status.unpublished),
    section('Candidates', status.candidates),
    section('Recalled versions', yanked),
    formatExpiries(status.expiries),
    section('Licenses', licenseLines(status)),
  ].join('\n');
}

function licenseLines({ licenses }: WorkspaceStatus): readonly string[] {
  if (licenses.length > MAX_LISTED)
    return Array.from(
      Map.groupBy(licenses, ({ state }) => state),
      ([state, group]) => `${group.length} ${state}`,
    );
  return licenses.map((license) => {
    const { serial, tier, name, state } = license;
    const mark = state === 'revoked' || state === 'superseded' ? ` (${state})` : '';
    return `${serial}  ${tierName(parseTier(tier))}  ${name}, ${license.trial === true ? 'trial, ' : ''}${licenseExpiryPhrase(license)}${mark}`;
  });
}

function installScriptLines({ installScript, registry }: WorkspaceStatus): readonly string[] {
  if (installScript === undefined) return [];
  const { platforms, problem } = installScript;
  return [problem ?? `New hosts on ${platforms.join(' and ')} can start with ${registry}/install.sh.`];
}

function section(title: string, lines: readonly string[]): string {
  return lines.length === 0 ? `${title}: none` : [title, ...lines].join('\n  ');
}
