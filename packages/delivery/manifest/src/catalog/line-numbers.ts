import { readFileSync } from 'node:fs';
import { codes, HyperSyncError, isHyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import { parsePositionedYaml } from '@hypersync/document-parser';

/** Limits the search for a syntax error, which parses each prefix of the file. */
const MAX_LINES = 1000;

/**
 * Runs `load`. If `load` throws an error that names a file and a path in that file, the line number is added to the
 * error.
 * @param jsonFile The file that a JSON syntax error is about.
 */
export function withLineNumbers<T>(jsonFile: string, load: () => T): T {
  try {
    return load();
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    const isSyntax = thrown.code === codes.malformedJson;
    const { source = jsonFile, path } = thrown.details;
    if (typeof source !== 'string') throw thrown;
    const line = isSyntax ? lineOfSyntaxError(source) : lineOf(source, path);
    if (line === null) throw thrown;
    const message = thrown.message.replace(`${source}: `, () => `${source}:${line}: `);
    throw new HyperSyncError(thrown.code, message, { hint: thrown.hint, details: { ...thrown.details, line } });
  }
}

/** Finds a path such as `$.tiers[2].maxNodes` in a YAML or JSON file. Returns null if the file cannot be parsed. */
function lineOf(source: string, path: unknown): number | null {
  if (typeof path !== 'string') return null;
  const steps = path.match(/[^$.[\]"]+/g) ?? [];
  const limits = { maxBytes: LIMITS.manifestBytes, maxDepth: LIMITS.manifestDepth, source };
  try {
    return parsePositionedYaml(readFileSync(source), limits).positionOf(steps).line;
  } catch {
    // The line number is optional, and a failure to find it must not replace the error that is being reported.
    return null;
  }
}

/**
 * Whether `JSON.parse` has failed only because `text` is incomplete. A SyntaxError has neither a code nor a position
 * field, so this function has to match V8's message.
 */
function endsTooEarly(thrown: unknown, text: string): boolean {
  if (!(thrown instanceof SyntaxError)) throw thrown;
  return thrown.message.includes('end of JSON input') || thrown.message.includes(`position ${text.length} `);
}

/** Finds the first line that cannot continue a JSON text, because the parser does not always give a position. */
function lineOfSyntaxError(source: string): number | null {
  let text = '';
  const lines = readUserText(source, LIMITS.manifestBytes).split('\n', MAX_LINES);
  for (const [index, line] of lines.entries()) {
    text += `${line}\n`;
    try {
      JSON.parse(text);
    } catch (thrown) {
      if (!endsTooEarly(thrown, text)) return index + 1;
    }
  }
  return null;
}
