const whole = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const fine = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 2 });

/** Formats a number, such as 1,204 or 0.4. */
export function figure(value: number): string {
  return value >= 10 || value === 0 ? whole.format(value) : fine.format(value);
}

/** Formats a duration given in seconds, such as 850 µs, 2.1 ms or 3 s. */
export function duration(seconds: number): string {
  if (seconds < 0.001) return `${figure(seconds * 1e6)} µs`;
  return seconds < 1 ? `${figure(seconds * 1000)} ms` : `${figure(seconds)} s`;
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB'];

/** Formats a size, such as 1.5 MiB. */
export function bytes(count: number): string {
  const at = Math.max(
    0,
    UNITS.findLastIndex((_, i) => count >= 1024 ** i),
  );
  return `${figure(count / 1024 ** at)} ${UNITS[at]}`;
}

/** Formats an elapsed time as a number and one unit. */
export function ago(ms: number): string {
  const seconds = Math.max(0, Math.round(ms / 1000));
  if (seconds < 60) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h` : `${Math.floor(hours / 24)} days`;
}

/** Formats the time of day in the browser's time zone. */
export const clock = (at: string | number): string => new Date(at).toLocaleTimeString('en-GB');
/** Formats a date, such as 5 March 2030. */
export const day = (at: string): string =>
  new Date(at).toLocaleDateString('en-GB', { day: 'numeric', month: 'long', year: 'numeric' });

const WORDS = ['no', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine', 'ten', 'eleven', 'twelve'];

/** Spells out small numbers for use in sentences. */
export const word = (count: number): string => WORDS[count] ?? whole.format(count);
/** Returns a count with its noun, such as "two members". */
export const plural = (count: number, one: string, many: string): string =>
  `${word(count)} ${count === 1 ? one : many}`;
/** Capitalizes the first letter. */
export const sentence = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** Formats node IDs as a quoted list, so that a short ID stands out in a sentence. */
export const quoted = (ids: readonly string[]): string => ids.map((id) => `"${id}"`).join(', ');
