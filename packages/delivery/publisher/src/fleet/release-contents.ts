/** @file Decides which release numbers in the reports of hosts stand for the same thing. */
import { isDeepStrictEqual } from 'node:util';
import { codes, isHyperSyncError } from '@hypersync/base';
import {
  ancestorsOf,
  contentDigest,
  parseTierManifest,
  TIERS,
  type TierId,
  type TierManifest,
} from '@hypersync/manifest';
import { manifestBytes } from '../releases/draft.ts';
import { lineageOf } from '../releases/lines/ancestry.ts';
import type { RolloutRecord } from '../releases/records.ts';
import type { CatalogState } from '../tree/catalog-state.ts';

/** A rollout with its channel. `base` is the release of the hosts that it does not include. */
export interface OpenRollout extends RolloutRecord {
  readonly channel: string;
  readonly base: number;
}

/** What one release gives to one tier. */
interface Contents {
  readonly digest: string;
  /** Each package, setting and limit, by name. */
  readonly parts: ReadonlyMap<string, unknown>;
}

export function openRollouts({ channels = {} }: CatalogState): readonly OpenRollout[] {
  return Object.entries(channels).flatMap(([channel, { release: base, rollout }]) =>
    rollout === null ? [] : [{ ...rollout, channel, base }],
  );
}

/** Compares the releases of one state. A tier of null is that of a host whose first installation has failed. */
export class ReleaseContents {
  readonly #tree: string;
  readonly #state: CatalogState;
  readonly #contents = new Map<string, Contents | null>();
  readonly #verdicts = new Map<string, boolean>();

  constructor(tree: string, state: CatalogState) {
    this.#tree = tree;
    this.#state = state;
  }

  /** Checks whether two releases give the same to a tier, or without one, to every tier. */
  areSame(tier: string | null, a: number, b: number): boolean {
    if (a === b) return true;
    const digests = (release: number): readonly string[] =>
      tiersFor(tier).flatMap((one) => this.#read(one, release)?.digest ?? []);
    const first = digests(a);
    return first.length > 0 && isDeepStrictEqual(first, digests(b));
  }

  /**
   * Checks whether a release has the change that a rollout makes to a tier, or without one, to any tier. It does if it
   * has the rollout's contents, or if it differs from them only by what has since changed on both sides of the rollout.
   */
  hasChange(rollout: OpenRollout, tier: string | null, release: number): boolean {
    const tiers = tiersFor(tier).filter((one) => this.#read(one, rollout.release) !== null);
    if (tiers.length === 0) return hasHadNumber(rollout, release);
    const key = `${rollout.channel} ${tier} ${release}`;
    const verdict = this.#verdicts.get(key) ?? tiers.some((one) => this.#hasChange(rollout, one, release));
    this.#verdicts.set(key, verdict);
    return verdict;
  }

  #hasChange(rollout: OpenRollout, tier: TierId, release: number): boolean {
    const base = this.#read(tier, rollout.base);
    const target = this.#read(tier, rollout.release);
    const candidate = this.#read(tier, release);
    if (target === null || candidate === null) return hasHadNumber(rollout, release);
    if (candidate.digest === target.digest) return target.digest !== base?.digest;
    if (base === null) return false;

    const change = new Set(differingParts(base, target));
    if (differingParts(candidate, target).some((part) => change.has(part))) return false;
    // The candidate must have changed nothing else in its time. If it did, a suspect has been withdrawn since.
    return [...ancestorsOf(lineageOf(this.#state), rollout.base)].some((number) => {
      const formerBase = this.#read(tier, number);
      if (formerBase === null || formerBase.digest === candidate.digest) return false;
      return differingParts(formerBase, candidate).every((part) => change.has(part));
    });
  }

  #read(tier: TierId, release: number): Contents | null {
    const key = `${tier} ${release}`;
    if (!this.#contents.has(key)) this.#contents.set(key, this.#load(tier, release));
    return this.#contents.get(key) ?? null;
  }

  #load(tier: TierId, release: number): Contents | null {
    const file = this.#state.releases?.find(({ number }) => number === release)?.manifests[tier];
    if (file === undefined) return null;
    try {
      const bytes = manifestBytes({ tree: this.#tree, artifacts: [] }, tier, file.sha512);
      const manifest = parseTierManifest(bytes, `${tier}/manifest.json`);
      return { digest: contentDigest(manifest), parts: partsOf(manifest) };
    } catch (thrown) {
      // A host can name any release, and one whose manifest is lost must not prevent a halt.
      if (isHyperSyncError(thrown) && thrown.code === codes.treeInconsistent) return null;
      throw thrown;
    }
  }
}

/** Checks whether a release is or was the one that a rollout offers. */
export function hasHadNumber({ release, earlier }: OpenRollout, number: number): boolean {
  return number === release || earlier.includes(number);
}

function tiersFor(tier: string | null): readonly TierId[] {
  return TIERS.filter((one) => tier === null || one === tier);
}

/** Splits what `contentDigest` covers into the parts that a vendor can change separately. */
function partsOf({ maxNodes, evidence, runtime, plugins }: TierManifest): Contents['parts'] {
  const parts = new Map<string, unknown>(Object.entries({ maxNodes, evidence }));
  for (const { name, version, tarball } of [runtime, ...plugins]) parts.set(name, [version, tarball.sha512]);
  for (const { name, profile, config } of plugins) {
    for (const [key, value] of Object.entries(profile)) parts.set(`${name} profile ${key}`, value);
    for (const [key, value] of Object.entries(config)) parts.set(`${name} config ${key}`, value);
  }
  return parts;
}

function differingParts({ parts: a }: Contents, { parts: b }: Contents): readonly string[] {
  return [...new Set([...a.keys(), ...b.keys()])].filter((name) => !isDeepStrictEqual(a.get(name), b.get(name)));
}
