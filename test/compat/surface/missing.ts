/** Returns the lines of `released` that `current` lacks. An empty `released` means that an extractor is broken. */
export function missing(released: readonly string[], current: readonly string[]): readonly string[] {
  if (released.length === 0) throw new Error('Nothing was extracted from the release, so nothing would be compared.');
  const offered = new Set(current);
  return [...new Set(released)].filter((line) => !offered.has(line));
}
