/** @file What a host remembers about the evidence policies that it has accepted. */
import { toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { isCounter, isStrings, parseStoredRecord } from '../high-water-marks.ts';
import type { MetadataStore } from '../metadata-store.ts';

/**
 * The contents of `accepted-evidence.json`. A damaged record is treated as empty, like the other high-water marks. The
 * compiled-in anchor key then still applies.
 */
export interface AcceptedEvidence {
  /** The fingerprints of the anchor keys that signed an accepted policy, oldest first. The last one is pinned. */
  readonly anchorKeys: readonly string[];
  readonly version: number;
  /** For each tier, the names of the demands that a later policy must keep. */
  readonly demands: Readonly<Record<string, readonly string[]>>;
}

const NAME = 'accepted-evidence.json';
const NOTHING: AcceptedEvidence = { anchorKeys: [], version: 0, demands: {} };

/** Reads the record. It is empty if the file is missing or damaged, or if there is no metadata store. */
export async function readAcceptedEvidence(store: Pick<MetadataStore, 'read'> | undefined): Promise<AcceptedEvidence> {
  return parseStoredRecord((await store?.read(NAME)) ?? null, NAME, isAcceptedEvidence) ?? NOTHING;
}

/** Replaces the record. */
export async function writeAcceptedEvidence(store: MetadataStore, accepted: AcceptedEvidence): Promise<void> {
  await store.write(NAME, toUtf8(JSON.stringify(accepted)));
}

function isAcceptedEvidence(value: unknown): value is AcceptedEvidence {
  if (!isObject(value) || !isStrings(value['anchorKeys']) || !isCounter(value['version'])) return false;
  return isObject(value['demands']) && Object.values(value['demands']).every(isStrings);
}
