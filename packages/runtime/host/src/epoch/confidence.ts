import { DEFAULT_ADAPTIVE_QUORUM, QUORUM_THRESHOLDS, THREAT_LEVELS, type ThreatLevel } from '@hypersync/governance';

/**
 * How long a certificate waits for the confidence that the threat level demands, once two thirds of the weight have
 * signed.
 */
export const FALLBACK_MS = DEFAULT_ADAPTIVE_QUORUM.fallbackAfter / 1000;

/** Returns the highest level whose share of the weight the signers exceed, or null if they have at most two thirds. */
export function confidenceOf(
  members: readonly { readonly id: string; readonly weight: number }[],
  signers: readonly string[],
): ThreatLevel | null {
  const total = members.reduce((sum, { weight }) => sum + weight, 0);
  const signed = members.reduce((sum, { id, weight }) => sum + (signers.includes(id) ? weight : 0), 0);
  const exceeds = (level: ThreatLevel): boolean =>
    signed * QUORUM_THRESHOLDS[level].denominator > total * QUORUM_THRESHOLDS[level].numerator;
  return THREAT_LEVELS.findLast(exceeds) ?? null;
}

/** Whether a certificate's confidence is at least the demanded level. */
export const meets = (confidence: ThreatLevel, demanded: ThreatLevel): boolean =>
  THREAT_LEVELS.indexOf(confidence) >= THREAT_LEVELS.indexOf(demanded);
