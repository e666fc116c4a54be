/** Parses an RFC 3339 time with its offset. Returns null for anything else, including a day that does not exist. */
export function parseInstant(text: string): number | null {
  const day = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(?:\.\d{1,3})?(?:Z|[+-]\d\d:\d\d)$/.exec(text)?.[1];
  const ms = Date.parse(text);
  return day === undefined || Number.isNaN(ms) || !new Date(day).toISOString().startsWith(day) ? null : ms;
}
