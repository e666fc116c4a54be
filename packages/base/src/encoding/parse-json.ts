import { codes } from '../errors/codes.ts';
import type { JsonValue } from './canonical-json.ts';
import { HyperSyncError } from '../error.ts';
import { fromUtf8 } from './bytes.ts';

/** The limits for {@link parseJson}. */
export interface JsonLimits {
  readonly maxBytes: number;
  readonly maxDepth: number;
  /** The path, URL or role to name in error messages. */
  readonly source: string;
}

/**
 * Parses untrusted JSON. Requires strict UTF-8, and rejects `__proto__` and duplicate keys, which different parsers
 * would resolve differently.
 * @throws HS-1003 for malformed input, or HS-1008 if it exceeds the size or depth limit.
 */
export function parseJson(bytes: Uint8Array, limits: JsonLimits): JsonValue {
  if (bytes.length > limits.maxBytes) {
    throw new HyperSyncError(
      codes.limitExceeded,
      `${limits.source}: the JSON is ${bytes.length} bytes long, which exceeds the limit of ${limits.maxBytes}.`,
    );
  }
  let text: string;
  try {
    text = fromUtf8(bytes);
  } catch (cause) {
    throw new HyperSyncError(codes.malformedJson, `${limits.source}: the text is not valid UTF-8.`, { cause });
  }
  checkStructure(text, limits);
  try {
    return JSON.parse(text) as JsonValue;
  } catch (cause) {
    throw new HyperSyncError(codes.malformedJson, `${limits.source}: ${(cause as Error).message}`, { cause });
  }
}

/** Checks nesting depth and duplicate keys in one pass. All other validation is left to `JSON.parse`. */
function checkStructure(text: string, limits: JsonLimits): void {
  const open: (Set<string> | null)[] = [];
  for (let i = 0; i < text.length; i++) {
    const char = text[i];
    if (char === '{' || char === '[') {
      open.push(char === '{' ? new Set() : null);
      if (open.length > limits.maxDepth) {
        throw new HyperSyncError(
          codes.limitExceeded,
          `${limits.source}: the document is nested deeper than ${limits.maxDepth} levels.`,
        );
      }
    } else if (char === '}' || char === ']') {
      open.pop();
    } else if (char === '"') {
      const end = endOfString(text, i);
      const keys = open.at(-1);
      if (keys && isKey(text, end)) addKey(keys, text.slice(i, end + 1), limits.source);
      i = end;
    }
  }
}

function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end !== -1; end = text.indexOf('"', end + 1)) {
    let backslashes = 0;
    while (text[end - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return end;
  }
  return text.length;
}

function isKey(text: string, end: number): boolean {
  let i = end + 1;
  while (text[i] === ' ' || text[i] === '\n' || text[i] === '\r' || text[i] === '\t') i++;
  return text[i] === ':';
}

function addKey(keys: Set<string>, literal: string, source: string): void {
  let key: string;
  try {
    key = literal.includes('\\') ? (JSON.parse(literal) as string) : literal.slice(1, -1);
  } catch (cause) {
    throw new HyperSyncError(codes.malformedJson, `${source}: the key ${literal.slice(0, 40)} is malformed.`, {
      cause,
    });
  }
  if (key === '__proto__')
    throw new HyperSyncError(codes.malformedJson, `${source}: the key "__proto__" is not allowed.`);
  if (keys.has(key))
    throw new HyperSyncError(codes.malformedJson, `${source}: the key ${JSON.stringify(key)} appears twice.`);
  keys.add(key);
}
