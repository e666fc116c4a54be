import { codes, decodeUserText, HyperSyncError, type JsonValue } from '@hypersync/base';
import {
  isAlias,
  isCollection,
  isMap,
  isPair,
  isScalar,
  isSeq,
  LineCounter,
  parseDocument,
  visit,
  type Document,
  type Node,
  type Pair,
  type YAMLParseError,
  type YAMLWarning,
} from 'yaml';

/** The limits for {@link parseYaml}. */
export interface YamlLimits {
  readonly maxBytes: number;
  readonly maxDepth: number;
  /** The path to name in error messages. */
  readonly source: string;
}

/** A position in the text. Lines and columns start at 1. */
export interface YamlPosition {
  readonly line: number;
  readonly column: number;
}

/** The key of a mapping, with the keys that lead to it. */
export interface YamlKey extends YamlPosition {
  readonly path: readonly string[];
}

/** A parsed document with the source position of each node. */
export interface PositionedYaml {
  readonly value: JsonValue;
  /** If one section was asked for, the keys outside it, and its own key if it is empty. */
  readonly skipped?: readonly YamlKey[];
  /** Returns the position of the node at `path`, or of its nearest existing ancestor. */
  positionOf(path: readonly (string | number)[]): YamlPosition;
}

/**
 * Parses one untrusted YAML 1.2 document (core schema) into JSON values. Rejects duplicate keys, tags from outside
 * that schema, `__proto__`, and aliases, which can expand a few lines into gigabytes.
 * @throws HS-1104 for malformed input, or HS-1008 if it exceeds the size or depth limit.
 */
export function parseYaml(bytes: Uint8Array, limits: YamlLimits): JsonValue {
  return parsePositionedYaml(bytes, limits).value;
}

/**
 * Like {@link parseYaml}, but keeps source positions for error messages.
 * @param section The only top-level key to keep. The others belong to other programs, and may use anchors and tags.
 */
export function parsePositionedYaml(bytes: Uint8Array, limits: YamlLimits, section?: string): PositionedYaml {
  const { source, maxDepth } = limits;
  if (bytes.length > limits.maxBytes) {
    throw new HyperSyncError(
      codes.limitExceeded,
      `${source}: the YAML is ${bytes.length} bytes long, which exceeds the limit of ${limits.maxBytes}.`,
    );
  }
  const text = decode(bytes, source);
  const lines = new LineCounter();
  try {
    const document = parseDocument(text, { ...STRICT, lineCounter: lines });
    const removed = section === undefined ? [] : keepOnly(document, section);
    const problem = document.errors[0] ?? document.warnings[0];
    // The parser is recursive, so a stack overflow means that the depth limit was exceeded.
    if (problem?.code === 'RESOURCE_EXHAUSTION') throw tooDeep(source, maxDepth);
    if (problem !== undefined) throw malformed(source, messageOf(problem), problem);
    refuseUnsafe(document, maxDepth, source, lines);
    return {
      value: document.toJS({ maxAliasCount: 0 }) as JsonValue,
      skipped: keysIn(removed, maxDepth, lines),
      positionOf(path) {
        const { line, col } = lines.linePos(offsetOf(document.contents, path));
        return { line: Math.max(1, line), column: Math.max(1, col) };
      },
    };
  } catch (thrown) {
    if (thrown instanceof RangeError) throw tooDeep(source, maxDepth);
    throw thrown;
  }
}

const STRICT = {
  version: '1.2',
  schema: 'core',
  // Tags such as `!!set` and `!!binary` would give values that are not JSON.
  resolveKnownTags: false,
  uniqueKeys: true,
  strict: true,
  stringKeys: true,
  logLevel: 'error',
} as const;

/** Removes and returns the other top-level entries, and the section if it is empty. Warnings about them are dropped. */
function keepOnly(document: Document, section: string): readonly Pair[] {
  const { contents } = document;
  if (!isMap(contents)) return [];
  const isKept = ({ key, value }: Pair): boolean =>
    isScalar(key) && key.value === section && !(isScalar(value) && value.value === null);
  const removed = contents.items.filter((pair) => !isKept(pair));
  contents.items = contents.items.filter(isKept);
  const [kept] = contents.items;
  const [start, end] = [startOf((kept?.key as Node) ?? null), (kept?.value as Node | undefined)?.range?.[1] ?? 0];
  document.warnings = document.warnings.filter(({ pos }) => pos[0] >= start && pos[0] < end);
  return removed;
}

/** Lists the keys of nested mappings down to `depth` levels. It follows no alias and enters no list. */
function keysIn(pairs: readonly Pair[], depth: number, lines: LineCounter, parent: readonly string[] = []): YamlKey[] {
  return pairs.flatMap(({ key, value }) => {
    if (!isScalar(key)) return [];
    const path = [...parent, String(key.value)];
    const { line, col } = lines.linePos(startOf(key));
    const nested = isMap(value) && path.length < depth ? keysIn(value.items, depth, lines, path) : [];
    return [{ path, line, column: col }, ...nested];
  });
}

/** Returns the text offset of the node at `path`. A mapping entry starts at its key. */
function offsetOf(root: Node | null, path: readonly (string | number)[]): number {
  let at: Node | Pair | null = root;
  let offset = startOf(root);
  for (const step of path) {
    const inside: unknown = isPair(at) ? at.value : at;
    if (isMap(inside)) {
      at = inside.items.find(({ key }) => isScalar(key) && key.value === step) ?? null;
      if (at !== null) offset = startOf(at.key as Node);
    } else {
      at = isSeq(inside) ? ((inside.items[Number(step)] as Node | undefined) ?? null) : null;
      if (at !== null) offset = startOf(at);
    }
    if (at === null) break;
  }
  return offset;
}

const startOf = (node: Node | null): number => node?.range?.[0] ?? 0;

function refuseUnsafe(document: Document, maxDepth: number, source: string, lines: LineCounter): void {
  const refuse = (what: string, offset = 0): never => {
    const { line, col } = lines.linePos(offset);
    throw malformed(source, `${what} is not allowed at line ${line}, column ${col}.`);
  };
  visit(document, {
    Pair: (_, { key }) => {
      if (isScalar(key) && key.value === '__proto__') refuse('the key "__proto__"', key.range?.[0]);
    },
    Node: (_, node, path) => {
      // `path` has two elements per mapping (the mapping and the pair) and one per list, so count collections only.
      const depth = path.filter((step) => isCollection(step)).length;
      if (depth > maxDepth) throw tooDeep(source, maxDepth);
      if (isAlias(node)) refuse('an alias', node.range?.[0]);
      if ('anchor' in node && node.anchor !== undefined) refuse('an anchor', node.range?.[0]);
    },
  });
}

function messageOf(problem: YAMLParseError | YAMLWarning): string {
  const [first = ''] = problem.message.split('\n');
  if (problem.code === 'MULTIPLE_DOCS') return 'the file contains more than one document.';
  return first.replace(/:$/, '.');
}

/** YAML allows UTF-16 and a lone CR as a line break, but the parser takes a string and knows only LF and CRLF. */
function decode(bytes: Uint8Array, source: string): string {
  try {
    return decodeUserText(bytes, source);
  } catch (cause) {
    throw malformed(source, 'the text is not valid UTF-8 or UTF-16.', cause);
  }
}

function malformed(source: string, message: string, cause?: unknown): HyperSyncError {
  return new HyperSyncError(codes.malformedYaml, `${source}: ${message}`, { cause, details: { source } });
}

function tooDeep(source: string, maxDepth: number): HyperSyncError {
  return new HyperSyncError(codes.limitExceeded, `${source}: the document is nested deeper than ${maxDepth} levels.`, {
    details: { source },
  });
}
