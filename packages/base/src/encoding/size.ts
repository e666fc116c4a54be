/** @file Sizes in bytes, as operators write and read them. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB'];

/** Parses a size such as `65536`, `512MiB` or `1.5 GiB`. Returns null if it is malformed. */
export function parseSize(text: string): number | null {
  const [, digits, unit = 'B'] = /^(\d{1,12}(?:\.\d{1,3})?) ?(B|[KMG]iB)?$/.exec(text) ?? [];
  return digits === undefined ? null : Math.round(Number(digits) * 1024 ** UNITS.indexOf(unit));
}

/** Formats a size in binary units, with at most two decimals. */
export function formatSize(bytes: number): string {
  const power = Math.max(
    0,
    UNITS.findLastIndex((_, i) => bytes >= 1024 ** i),
  );
  return `${Number((bytes / 1024 ** power).toFixed(2))} ${UNITS[power]}`;
}
