import { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';

const [QUOTE, BACKSLASH, ZERO, NINE] = [0x22, 0x5c, 0x30, 0x39];
const NUMBER_MARKS = new Set(Array.from('.eE+-', (mark) => mark.charCodeAt(0)));
const DECODER = new TextDecoder();

/** A double keeps every decimal of up to 15 digits, and 17 digits identify every double. */
const [SAFE_DIGITS, ROUND_TRIP_DIGITS] = [15, 17];

const isDigit = (byte: number): boolean => byte >= ZERO && byte <= NINE;

/** @throws HS-2306 if valid JSON contains a number that parsing changes. */
export function checkNumbers(json: Uint8Array, source: string): void {
  if (!hasInexactNumber(json)) return;
  throw new HyperSyncError(codes.invalidRequest, `${source} contains a number that would be rounded to another one.`, {
    hint: 'Send the number, or the whole JSON text of the value, as a string.',
  });
}

/** Returns whether valid JSON contains a number that `JSON.parse` would turn into another one. */
export function hasInexactNumber(json: Uint8Array): boolean {
  for (let at = 0; at < json.length; at++) {
    if (json[at] === QUOTE) {
      for (at++; at < json.length && json[at] !== QUOTE; at++) if (json[at] === BACKSLASH) at++;
    } else if (isDigit(json[at]!)) {
      const start = at;
      let hasExponent = false;
      for (; at < json.length && (isDigit(json[at]!) || NUMBER_MARKS.has(json[at]!)); at++)
        hasExponent ||= json[at]! > NINE;
      if ((hasExponent || at - start > SAFE_DIGITS) && !survives(DECODER.decode(json.subarray(start, at)))) return true;
    }
  }
  return false;
}

/** A fraction also survives if it is a double printed with more digits than it needs, as by `%.17g` in C. */
function survives(literal: string): boolean {
  const number = Number(literal);
  if (!Number.isFinite(number)) return false;
  const digits = significantDigits(literal);
  if (digits === significantDigits(String(number))) return true;
  if (number === 0 || digits.length > ROUND_TRIP_DIGITS || /^\d+$/.test(literal)) return false;
  const printed = (length: number): string => significantDigits(number.toPrecision(length));
  // JavaScript rounds a tie up, whereas other languages may round it down.
  return printed(digits.length) === digits || printed(digits.length + 1) === `${digits}5`;
}

function significantDigits(literal: string): string {
  const digits = literal.split(/e/i, 1)[0]!.replace('.', '');
  let end = digits.length;
  while (digits[end - 1] === '0') end--;
  return digits.slice(0, end).replace(/^0+/, '');
}
