/** @file Puts the names of customers into text for people. */

/** Replaces the characters with which a name could start a new line or reverse the text around it. */
export function printable(value: string | number): string {
  return String(value).replaceAll(/[\p{Cc}\p{Bidi_Control}\u2028\u2029]/gu, '\uFFFD');
}

/** Joins the names of customers, and quotes those that could be read as several. */
export function nameList(names: readonly string[]): string {
  return names
    .map(printable)
    .map((name) => (/[,"]| and /.test(name) ? JSON.stringify(name) : name))
    .join(', ');
}
