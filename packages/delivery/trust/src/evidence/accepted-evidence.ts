/** @file What a host remembers about the evidence policies that it has accepted. */
import { parseJson, toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { isCounter, isStrings } from '../high-water-marks.ts';
import type { MetadataStore } from '../metadata-store.ts';

/** Like the other high-water marks, a damaged record is treated as empty. The compiled-in anchor key still applies. */
export interface AcceptedEvidence {
  /** The fingerprints of the anchor keys that signed an accepted policy, oldest first. The last one is pinned. */
  readonly anchorKeys: readonly string[];
  readonly version: number;
  /** For each tier, the names of the demands that a later policy must keep. */
  readonly demands: Readonly<Record<string, readonly string[]>>;
}

const NAME = 'accepted-evidence.json';
const NOTHING: AcceptedEvidence = { anchorKeys: [], version: 0, demands: {} };

export async function readAcceptedEvidence(store: Pick<MetadataStore, 'read'> | undefined): Promise<AcceptedEvidence> {
  const bytes = (await store?.read(NAME)) ?? null;
  if (bytes === null) return NOTHING;
  try {
    const value = parseJson(bytes, { maxBytes: 64 * 1024, maxDepth: 6, source: NAME });
    return isAcceptedEvidence(value) ? value : NOTHING;
  } catch {
    return NOTHING;
  }
}

export async function writeAcceptedEvidence(store: MetadataStore, accepted: AcceptedEvidence): Promise<void> {
  await store.write(NAME, toUtf8(JSON.stringify(accepted)));
}

function isAcceptedEvidence(value: unknown): value is AcceptedEvidence {
  if (!isObject(value) || !isStrings(value['anchorKeys']) || !isCounter(value['version'])) return false;
  return isObject(value['demands']) && Object.values(value['demands']).every(isStrings);
}
