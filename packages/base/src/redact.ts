/** Whether a value is, or contains, a JWT such as a license. Truncated and wrapped tokens count too. */
export function containsJwt(value: string): boolean {
  return /\beyJ[\w-]{12}/.test(value);
}

/**
 * Replaces JWTs and the credentials in URLs with a placeholder. It guards against a secret that was passed where a
 * path or address was expected, and is then quoted in an error.
 */
export function redact(text: string): string {
  return text
    .replaceAll(/\beyJ[\w-]{12}(?:[\w-]|\.(?=[\w-])|\s+(?=[\w.-]{20}))*/g, '[secret]')
    .replaceAll(/(\b[a-z][a-z\d+.-]{0,15}:\/\/)[^\s/?#@]+@/gi, '$1[secret]@');
}
