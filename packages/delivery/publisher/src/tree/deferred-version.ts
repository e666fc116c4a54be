/**
 * @file Published versions whose records are read on first use. A vendor has tens of thousands, and most commands need
 * only their numbers and stages.
 */
import type { ArtifactEntry, TierId } from '@hypersync/manifest';
import type { PublishedArtifact, VersionSummary } from './state-shape.ts';

export type { VersionSummary };

type Load = (version: string, summary: VersionSummary) => PublishedArtifact;

const SOURCE = Symbol('source');

/** The record behind a deferred version. */
interface Source {
  readonly version: string;
  readonly summary: VersionSummary;
  readonly load: Load;
  whole?: PublishedArtifact;
}

interface Known {
  readonly [SOURCE]: Source;
}

/** Returns a version that takes its name, its number and the fields of `summary` from memory, and loads the rest. */
export function deferredVersion(name: string, version: string, summary: VersionSummary, load: Load): PublishedArtifact {
  const { published, stage, channels, stableOnly } = summary;
  const source: Source = { version, summary, load };
  const entry = new Proxy<Known & Pick<ArtifactEntry, 'name' | 'version'>>({ name, version, [SOURCE]: source }, ENTRY);
  const known = { entry, published, stage, channels, stableOnly, [SOURCE]: source };
  return new Proxy(known, ARTIFACT) as unknown as PublishedArtifact;
}

/** Returns the summary of a version from {@link deferredVersion}. A copy of one has none, because it may differ. */
export function deferredSummary(artifact: PublishedArtifact): VersionSummary | undefined {
  return (artifact as Partial<Known>)[SOURCE]?.summary;
}

/** Returns the lowest tier by a version's own catalog entry. Every tier includes the runtime and the libraries. */
export function lowestTier(artifact: PublishedArtifact): TierId {
  const summary = deferredSummary(artifact);
  if (summary !== undefined) return summary.tier;
  return artifact.facts.kind === 'plugin' ? (artifact.placement?.mechanism.firstTier ?? 'qm-imperium') : 'core';
}

const ARTIFACT = completing((whole) => whole);
const ENTRY = completing((whole) => whole.entry);

/** Makes an object with some fields of a record's part behave like that part, also when it is copied or compared. */
function completing(partOf: (whole: PublishedArtifact) => object): ProxyHandler<Known> {
  const loaded = ({ [SOURCE]: source }: Known): object =>
    partOf((source.whole ??= source.load(source.version, source.summary)));
  return {
    get: (known, key): unknown => Reflect.get(key in known || typeof key === 'symbol' ? known : loaded(known), key),
    has: (known, key) => key in loaded(known),
    ownKeys: (known) => Reflect.ownKeys(loaded(known)),
    getOwnPropertyDescriptor: (known, key) => Reflect.getOwnPropertyDescriptor(loaded(known), key),
  };
}
