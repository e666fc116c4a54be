/** @file Decides which release numbers in the reports of hosts stand for the same thing. */
import { isDeepStrictEqual } from 'node:util';
import { codes, isHyperSyncError } from '@hypersync/base';
import {
  ancestorsOf,
  hasRolloutChange,
  parseTierManifest,
  tierContents,
  TIERS,
  type TierContents,
  type TierId,
} from '@hypersync/manifest';
import { manifestBytes } from '../releases/draft.ts';
import { releaseLinesOf } from '../releases/release-lines/ancestry.ts';
import type { RolloutRecord } from '../releases/records.ts';
import type { CatalogState } from '../tree/catalog-state.ts';

/** A rollout with its channel. `base` is the release of the hosts that it does not include. */
export interface OpenRollout extends RolloutRecord {
  readonly channel: string;
  readonly base: number;
}

/** Lists the rollouts of all channels, including paused rollouts. */
export function openRollouts({ channels = {} }: CatalogState): readonly OpenRollout[] {
  return Object.entries(channels).flatMap(([channel, { release: base, rollout }]) =>
    rollout === null ? [] : [{ ...rollout, channel, base }],
  );
}

/**
 * Compares the releases of one state. A `tier` of null stands for a host whose first installation has failed, and
 * selects all tiers.
 */
export class ReleaseContents {
  readonly #tree: string;
  readonly #state: CatalogState;
  readonly #contents = new Map<string, TierContents | null>();
  readonly #verdicts = new Map<string, boolean>();

  constructor(tree: string, state: CatalogState) {
    this.#tree = tree;
    this.#state = state;
  }

  /** Checks whether two releases have the same contents for a tier. Without a tier, all tiers must match. */
  areSame(tier: string | null, a: number, b: number): boolean {
    if (a === b) return true;
    const digests = (release: number): readonly string[] =>
      tiersFor(tier).flatMap((one) => this.#read(one, release)?.digest ?? []);
    const first = digests(a);
    return first.length > 0 && isDeepStrictEqual(first, digests(b));
  }

  /** Checks whether a release has the change that a rollout makes to a tier. Without a tier, any tier may match. */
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
    const ancestors = ancestorsOf(releaseLinesOf(this.#state), rollout.base);
    const formerBases = ancestors.values().map((number) => this.#read(tier, number));
    return hasRolloutChange(candidate, { base, target }, formerBases);
  }

  #read(tier: TierId, release: number): TierContents | null {
    const key = `${tier} ${release}`;
    if (!this.#contents.has(key)) this.#contents.set(key, this.#load(tier, release));
    return this.#contents.get(key) ?? null;
  }

  #load(tier: TierId, release: number): TierContents | null {
    const file = this.#state.releases?.find(({ number }) => number === release)?.manifests[tier];
    if (file === undefined) return null;
    try {
      const bytes = manifestBytes({ tree: this.#tree, artifacts: [] }, tier, file.sha512);
      return tierContents(parseTierManifest(bytes, `${tier}/manifest.json`));
    } catch (thrown) {
      // A host can name any release, and a release whose manifest is lost must not prevent a halt.
      if (isHyperSyncError(thrown) && thrown.code === codes.treeInconsistent) return null;
      throw thrown;
    }
  }
}

/** Checks whether a rollout offers the release with this number, or offered it before a recall or hotfix. */
export function hasHadNumber({ release, earlier }: OpenRollout, number: number): boolean {
  return number === release || earlier.includes(number);
}

function tiersFor(tier: string | null): readonly TierId[] {
  return TIERS.filter((one) => tier === null || one === tier);
}
