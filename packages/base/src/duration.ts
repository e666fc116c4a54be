/** The longest delay of a timer, about 25 days. Node.js fires a timer with a longer delay at once. */
export const MAX_TIMER_MS = 2 ** 31 - 1;

const UNIT_MICROS = {
  us: 1,
  ms: 1000,
  s: 1_000_000,
  sec: 1_000_000,
  m: 60_000_000,
  min: 60_000_000,
  h: 3_600_000_000,
  d: 86_400_000_000,
} as const;

const PART = /(\d+(?:\.\d+)?) ?(us|ms|sec|s|min|m|h|d) ?/gy;

/**
 * Parses a duration such as `500ms`, `1.5s` or `1h30m`. Units are in lower case, so that `6M`, which is likely to mean
 * months, is not taken for minutes. The caller checks the range.
 *
 * @returns The duration in ms, rounded to a microsecond, or null if the text is not a duration.
 */
export function parseDuration(text: string): number | null {
  let micros = 0;
  let parsed = 0;
  for (const [part, amount, unit] of text.matchAll(PART)) {
    micros += Number(amount) * UNIT_MICROS[unit as keyof typeof UNIT_MICROS];
    parsed += part.length;
  }
  const isDuration = parsed > 0 && parsed === text.length && Number.isFinite(micros);
  return isDuration ? Math.round(micros) / 1000 : null;
}
