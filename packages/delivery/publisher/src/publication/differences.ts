/** @file Describes the differences between releases and between states, one line each. */
import { canonicalJson, type JsonValue } from '@hypersync/base';
import {
  releaseLabel,
  tierCovers,
  tierName,
  type PluginEntry,
  type Revocation,
  type TierManifest,
} from '@hypersync/manifest';
import { accessOf, packageTiers } from '../releases/access.ts';
import { releasesOf, requireRelease } from '../releases/history.ts';
import { isReleased, versionIn } from '../releases/release-lines/ancestry.ts';
import type { ReleaseRecord } from '../releases/records.ts';
import { changedArtifacts, type CatalogState } from '../tree/catalog-state.ts';
import { shortName } from './package-names.ts';

/** Lists the packages that leave a tier, and its limits and settings that change. */
export function manifestDifferences(before: TierManifest, after: TierManifest): readonly string[] {
  const leaving = before.plugins.filter((old) => !after.plugins.some(({ name }) => name === old.name));
  return [
    ...settingDifferences(before, after),
    ...leaving.map(({ name, version }) => `${name} ${version} leaves the tier`),
  ];
}

/** Lists the limits of a tier that change, and the settings that change in the plugins that stay. */
export function settingDifferences(before: TierManifest, after: TierManifest): readonly string[] {
  const limitsOf = ({ title, maxNodes, support, evidence }: TierManifest): object => ({
    title,
    maxNodes,
    support,
    evidence,
  });
  const lines = changedFields('', limitsOf(before), limitsOf(after));
  for (const old of before.plugins) {
    const plugin = after.plugins.find(({ name }) => name === old.name);
    if (plugin !== undefined) lines.push(...pluginDifferences(old, plugin));
  }
  return lines;
}

/** Lists the packages that are added, removed or replaced in any tier. */
export function packageChanges(before: ReleaseRecord, after: ReleaseRecord): readonly string[] {
  return Object.keys({ ...before.packages, ...after.packages }).flatMap((name) => {
    const [from, to] = [versionIn(before, name), versionIn(after, name)];
    if (to === undefined) return [`${shortName(name)} removed`];
    if (from === undefined) return [`${shortName(name)} ${to} added`];
    return from === to ? [] : [`${shortName(name)} ${from} -> ${to}`];
  });
}

function pluginDifferences(before: PluginEntry, after: PluginEntry): readonly string[] {
  const { id } = after.mechanism;
  return [
    ...changedFields(`${id} `, before.mechanism, after.mechanism),
    ...changedFields(`${id} profile `, before.profile, after.profile),
    ...changedFields(`${id} setting `, before.config, after.config),
  ];
}

function changedFields(prefix: string, before: object, after: object): string[] {
  const [old, next] = [
    new Map<string, JsonValue>(Object.entries(before)),
    new Map<string, JsonValue>(Object.entries(after)),
  ];
  const text = (value: JsonValue | undefined): string => (value === undefined ? 'not set' : canonicalJson(value));
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter((key) => text(old.get(key)) !== text(next.get(key)))
    .map((key) => `${prefix}${key}: ${text(old.get(key))} -> ${text(next.get(key))}`);
}

/** Lists the changes of the state that no tier and no channel shows. */
export function otherChanges(before: CatalogState, after: CatalogState): readonly string[] {
  const serials = [...new Set(after.revokedSerials).difference(new Set(before.revokedSerials))];
  const targets = Object.keys(after.targets ?? {}).filter((name) => after.targets?.[name] !== before.targets?.[name]);
  return [
    ...releaseChanges(before, after),
    ...stepChanges(before, after),
    ...versionChanges(before, after),
    ...yankChanges(before.yanked, after.yanked),
    ...serials.map((serial) => `The license ${serial} is revoked.`),
    ...targets.map((name) => `The signed file ${name} changes.`),
    ...(before.release > 0 && before.evidence?.signed.policy !== after.evidence?.signed.policy
      ? ['The evidence policy changes.']
      : []),
    ...remainingAccess(before, after),
  ];
}

function releaseChanges(before: CatalogState, after: CatalogState): readonly string[] {
  const known = new Map(before.releases?.map((record) => [record.number, record]));
  return (after.releases ?? []).flatMap((record) => {
    const label = releaseLabel(record);
    const old = known.get(record.number);
    if (old !== undefined)
      return old.retired === record.retired
        ? []
        : [`Release ${label} is ${record.retired ? 'retired' : 'installable again'}.`];
    if (record.copyOf !== null) return [`Release ${label} has the contents of release ${record.copyOf}.`];
    const [base] = record.parents ?? [];
    // The plan of a channel shows the changes of the other releases.
    if (
      base !== undefined &&
      !Object.values(after.channels ?? {})
        .flatMap(releasesOf)
        .includes(record.number)
    ) {
      const changes = packageChanges(requireRelease(after, base), record).join(', ') || 'the same packages';
      return [`Release ${label} is made from release ${base}: ${changes}.`];
    }
    if (record.name === null && record.notes === null) return [];
    return [`Release ${label} is new${record.notes === null ? '' : ', with notes'}.`];
  });
}

function stepChanges(before: CatalogState, after: CatalogState): readonly string[] {
  const known = new Map(before.releases?.map(({ number, step }) => [number, step]));
  return (after.releases ?? [])
    .filter(({ number, step }) => known.get(number) !== step)
    .map((record) => {
      const label = releaseLabel(record);
      if (record.step === undefined) return `Hosts may skip release ${label}.`;
      return `Hosts must pass through release ${label}${record.step === record.number ? '' : `, for which they install release ${record.step}`}.`;
    });
}

function versionChanges(before: CatalogState, after: CatalogState): readonly string[] {
  const lines: string[] = [];
  let resigned = 0;
  for (const { artifact, old } of changedArtifacts(before, after)) {
    const { entry, stage, channels, facts } = artifact;
    const id = `${entry.name}@${entry.version}`;
    if (old === undefined && stage === 'candidate' && channels === undefined)
      lines.push(`${id} is served as a candidate, and is in no release.`);
    else if (
      old === undefined &&
      facts.kind !== 'library' &&
      before.release > 0 &&
      !isReleased(after, entry.name, entry.version)
    )
      lines.push(`${id} is in no release, because the channel has a higher version or no published tier includes it.`);
    else if (facts.kind === 'library' && old?.stage !== stage) lines.push(`${id} is served to every tier.`);
    if (old !== undefined && old.entry.bundle.sha512 !== entry.bundle.sha512) resigned++;
  }
  return resigned === 0 ? lines : [...lines, `${resigned} versions are signed again.`];
}

function yankChanges(before: readonly Revocation[], after: readonly Revocation[]): readonly string[] {
  const idOf = (yank: Revocation): string => `${yank.package}@${yank.version}`;
  const lifted = before.filter((old) => !after.some((yank) => idOf(yank) === idOf(old)));
  const made = after.filter((yank) => !before.some((old) => canonicalJson({ ...old }) === canonicalJson({ ...yank })));
  return [
    ...made.map((yank) => `${idOf(yank)} is recalled at the level ${yank.level}: ${JSON.stringify(yank.reason)}`),
    ...lifted.map((yank) => `${idOf(yank)} is no longer recalled.`),
  ];
}

/** Says where a tier that loses a package can still get it. */
function remainingAccess(before: CatalogState, after: CatalogState): readonly string[] {
  const old = packageTiers(before);
  const raised = [...packageTiers(after)].filter(([name, tier]) => !tierCovers(old.get(name) ?? tier, tier));
  const { versions } = raised.length === 0 ? { versions: undefined } : accessOf(after);
  return raised.flatMap(([name, tier]) => {
    const earlier = old.get(name) ?? tier;
    if (Object.values(versions?.[name] ?? {}).every((lowest) => tierCovers(lowest, tier))) return [];
    return [
      `${tierName(earlier)} can still install ${name} from earlier releases, until you retire them with hyper-publish release retire.`,
    ];
  });
}
