/** Whether a text is a semver version without build metadata. */
export function isVersion(text: string): boolean {
  return /^(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})\.(0|[1-9]\d{0,9})(-[0-9A-Za-z-]+(\.[0-9A-Za-z-]+)*)?$/.test(text);
}
