import { codes, HyperSyncError, LIMITS, type JsonValue } from '@hypersync/base';
import type { ValidateFunction } from 'ajv';
import {
  explainProblem,
  type Problem,
  parsePositionedYaml,
  type PositionedYaml,
  type YamlKey,
} from '@hypersync/document-parser';
import type { SettingPath, SettingSources } from './sources.ts';

/** A configuration key that also has a flag and an environment variable. */
export interface Override {
  /** The flag, without its dashes. */
  readonly name: string;
  readonly variable: string;
  /** The key's path from the root of the configuration file. */
  readonly path: readonly string[];
  /** Parses the text. An unparsable value stays a string, so that schema validation reports what is allowed. */
  readonly read: (text: string) => JsonValue;
}

/** The parsers of plain values. */
export const READERS = {
  text: (text) => text,
  number: (text) => (/^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text),
  switch: (text) => (text === 'true' || text === 'false' ? text === 'true' : text),
  list: (text) => text.split(','),
} as const satisfies Record<string, Override['read']>;

/** Merges a YAML file, variables and flags into one document, and tracks where each setting came from. */
export class LayeredSettings {
  readonly #root: JsonValue;
  readonly #sources: SettingSources;
  readonly #text: PositionedYaml | null;
  readonly #given: readonly { readonly label: string; readonly path: SettingPath }[];

  /**
   * @param section The only top-level key of the file to read. By default, the whole file is read.
   * @throws HS-1104 or HS-1008 for malformed or oversized YAML.
   */
  constructor(sources: SettingSources, overrides: readonly Override[], section?: string) {
    const { file } = sources;
    const limits = { maxBytes: LIMITS.configBytes, maxDepth: 8, source: file?.path ?? '' };
    this.#sources = sources;
    this.#text = file === null ? null : parsePositionedYaml(file.bytes, limits, section);
    const document = { root: structuredClone(this.#text?.value) ?? {} };
    this.#given = overlay(document, sources, overrides);
    this.#root = document.root;
  }

  /** Whether there is neither a file nor any variable or flag. */
  get isEmpty(): boolean {
    return this.#text === null && this.#given.length === 0;
  }

  /** The keys of the file that are outside the section. */
  get skipped(): readonly YamlKey[] {
    return this.#text?.skipped ?? [];
  }

  /** Parses a setting that the file gives as a string in the same way as its flag. */
  parseString({ path, read }: Override): void {
    const value = valueAt(this.#root, path);
    if (typeof value === 'string') put(this.#root as object, path, read(value));
  }

  /**
   * Validates the document and returns it with the schema's defaults.
   * @param reword Replaces the description of a problem, such as one that would repeat a secret.
   * @throws HS-1007 (HS-1002 for a flag) for an invalid setting.
   */
  validated(validate: ValidateFunction, reword: (path: SettingPath) => Partial<Problem> | null): unknown {
    if (validate(this.#root)) return this.#root;
    const [error] = validate.errors ?? [];
    const path = (error?.instancePath ?? '').split('/').slice(1);
    const key = (error?.params as { additionalProperty?: string } | undefined)?.additionalProperty;
    throw this.errorAt(key === undefined ? path : [...path, key], reword(path) ?? explainProblem(error, this.#root));
  }

  /** Creates an error that starts with the setting's origin: its file, line and column, or its flag or variable. */
  errorAt(path: SettingPath, { message, fix, path: named = `$.${path.join('.')}` }: Partial<Problem>): HyperSyncError {
    const source = this.originOf(path);
    const code = source.startsWith('--') ? codes.invalidUsage : codes.invalidConfiguration;
    return new HyperSyncError(code, `${source}: ${named} ${message}`, {
      ...(fix === undefined ? {} : { hint: fix }),
      details: { source, path: named },
    });
  }

  /** Whether a flag, a variable or the file sets a key. */
  isGiven(path: SettingPath): boolean {
    return this.#labelOf(path) !== undefined || valueAt(this.#text?.value, path) !== undefined;
  }

  /** Returns the flag or variable that set a key, or else its file, line and column. */
  originOf(path: SettingPath): string {
    return this.#labelOf(path) ?? this.#positionOf(path);
  }

  /** Resolves a path against the base directory of the source that set it. */
  absolute(path: SettingPath, value: string): string {
    if (value.startsWith('/')) return value;
    const { file, cwd } = this.#sources;
    const inFile = this.#labelOf(path) === undefined && file !== null;
    const folder = inFile ? file.path.slice(0, file.path.lastIndexOf('/')) : cwd;
    return `${folder}/${value.replace(/^\.\//, '')}`;
  }

  #labelOf(path: SettingPath): string | undefined {
    return this.#given.find((one) => one.path.every((step, i) => step === path[i]))?.label;
  }

  #positionOf(path: SettingPath): string {
    if (this.#text === null) return 'The configuration';
    const { line, column } = this.#text.positionOf(path);
    return `${this.#sources.file?.path}:${line}:${column}`;
  }
}

/** Returns the value at a path of a document, or undefined if there is none. */
export function valueAt(root: unknown, path: SettingPath): unknown {
  return path.reduce((at, step) => (at as Record<string, unknown> | null | undefined)?.[step], root);
}

/** Applies flags and environment variables to the document, and returns the settings that were applied. */
function overlay(
  document: { root: JsonValue },
  { environment, flags }: SettingSources,
  overrides: readonly Override[],
): { label: string; path: readonly string[] }[] {
  return overrides.flatMap(({ name, variable, path, read }) => {
    const flag = flags[name];
    const text = flag ?? (environment[variable] === '' ? undefined : environment[variable]);
    if (text === undefined) return [];
    put(document, ['root', ...path], read(text));
    return [{ label: flag === undefined ? variable : `--${name}`, path }];
  });
}

function put(into: object, [key = '', ...rest]: readonly string[], value: JsonValue): void {
  const record = into as Record<string, JsonValue>;
  if (rest.length === 0) record[key] = value;
  else {
    record[key] ??= {};
    // If this is not an object, schema validation reports it.
    if (typeof record[key] === 'object') put(record[key], rest, value);
  }
}
