/**
 * The length in bytes of the longest message that a key of each role signs when all tiers are published, with room for
 * growth. Ed25519 signs a whole message, and some tokens limit its length. ECDSA signs a digest.
 */
const LONGEST_MESSAGE: Readonly<Record<string, number>> = { root: 2304, targets: 4608, snapshot: 3072 };
/** A tier's key also signs its release index, which grows with the channels, releases and named customers. */
const TIER_ROLES = 3072;
const OTHER_ROLES = 1024;

/** Returns the length of the test message that a token must sign before it may hold a key of a role. */
export function longestMessageOf(role: string): number {
  return LONGEST_MESSAGE[role] ?? (role.startsWith('tier-') ? TIER_ROLES : OTHER_ROLES);
}
