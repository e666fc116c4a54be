const UNITS = { ms: 1, s: 1000, m: 60_000, h: 3_600_000 } as const;

/** Converts a validated duration such as `500ms` or `1.5s` to milliseconds. */
export function milliseconds(duration: string): number {
  const [, digits, unit] = /^([0-9.]+)(ms|s|m|h)$/.exec(duration) ?? [];
  return Math.round(Number(digits) * UNITS[unit as keyof typeof UNITS]);
}
