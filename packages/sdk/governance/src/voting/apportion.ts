/** A participant and its non-negative weight before normalization. */
export interface Claim {
  readonly id: string;
  readonly raw: bigint;
}

/**
 * Divides `total` units in proportion to the claims, with at most `cap` units each. The claims must be sorted by ID and
 * not all zero.
 *
 * A claim that would exceed the cap gets exactly the cap, and the rest is divided among the others (water-filling).
 * Rounding uses the largest remainder method, with ties to the lower ID, so the parts are deterministic and sum to
 * `total`. If `cap * n <= total`, all claims get equal parts, to within one unit.
 *
 * Every pass but the last caps at least one claim, and at most total / cap claims can be capped. For a fixed cap, it
 * therefore takes O(n) plus one sort of the remainders.
 */
export function apportion(claims: readonly Claim[], total: number, cap: number): Map<string, number> {
  if (cap * claims.length <= total) return equalParts(claims, total);
  const parts = new Map<string, number>();
  let open = claims;
  let left = total;
  for (;;) {
    const sum = open.reduce((all, { raw }) => all + raw, 0n);
    // `raw / sum * left > cap`, without dividing
    const exceeds = ({ raw }: Claim): boolean => raw * BigInt(left) > BigInt(cap) * sum;
    const capped = open.filter(exceeds);
    if (capped.length === 0) {
      largestRemainder(open, sum, left, parts);
      return parts;
    }
    for (const { id } of capped) parts.set(id, cap);
    open = open.filter((claim) => !exceeds(claim));
    left -= cap * capped.length;
  }
}

function equalParts(claims: readonly Claim[], total: number): Map<string, number> {
  const base = Math.floor(total / claims.length);
  const extra = total - base * claims.length;
  return new Map(claims.map(({ id }, i) => [id, base + (i < extra ? 1 : 0)]));
}

function largestRemainder(claims: readonly Claim[], sum: bigint, total: number, parts: Map<string, number>): void {
  if (sum === 0n) {
    for (const [id, part] of equalParts(claims, total)) parts.set(id, part);
    return;
  }
  let left = total;
  const remainders = claims.map(({ id, raw }) => {
    const product = raw * BigInt(total);
    const part = Number(product / sum);
    left -= part;
    parts.set(id, part);
    return { id, remainder: product % sum };
  });
  if (left === 0) return;
  remainders.sort((a, b) => Number(b.remainder - a.remainder) || (a.id < b.id ? -1 : 1));
  for (const { id } of remainders.slice(0, left)) parts.set(id, parts.get(id)! + 1);
}
