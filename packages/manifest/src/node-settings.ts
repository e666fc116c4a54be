import { codes, HyperSyncError, LIMITS, type JsonValue } from '@hypersync/base';
import { explainProblem, type Problem } from './explain-problem.ts';
import { NODE_SETTINGS, type NodeSetting } from './node-setting-names.ts';
import { NODE_VALIDATORS } from './node-validators.mjs';
import { parsePlacedYaml, type PlacedYaml } from './parse-yaml.ts';
import type { NodeConfigurationFile } from './node-configuration.ts';

/** Where a node's settings come from: a flag counts more than a variable, a variable more than the file. */
export interface NodeSettingSources {
  /** `path` is absolute. */
  readonly file: { readonly path: string; readonly bytes: Uint8Array } | null;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** By name of the setting. */
  readonly flags: Readonly<Record<string, string | undefined>>;
  /** Absolute; what relative paths in flags and variables count from. Those in the file count from its own folder. */
  readonly cwd: string;
}

export type SettingPath = readonly (string | number)[];

/** The settings of all sources as one document that obeys its schema, and for each of them where it was said. */
export class NodeSettings {
  readonly document: NodeConfigurationFile;
  readonly #sources: NodeSettingSources;
  readonly #text: PlacedYaml | null;
  readonly #given: readonly { readonly label: string; readonly path: SettingPath }[];

  /** Throws HS-1104 and HS-1008 for what is no YAML, HS-1007 (a flag: HS-1002) for the first setting that is wrong. */
  constructor(sources: NodeSettingSources) {
    const { file } = sources;
    const limits = { maxBytes: LIMITS.configBytes, maxDepth: 8, source: file?.path ?? '' };
    this.#sources = sources;
    this.#text = file === null ? null : parsePlacedYaml(file.bytes, limits);
    const document = { root: this.#text?.value ?? {} };
    this.#given = overlay(document, sources);
    if (file === null && this.#given.length === 0) throw nothingSaid();
    const validate = NODE_VALIDATORS['node-configuration'];
    if (!validate(document.root)) {
      const [error] = validate.errors ?? [];
      const path = (error?.instancePath ?? '').split('/').slice(1);
      const key = (error?.params as { additionalProperty?: string } | undefined)?.additionalProperty;
      throw this.refusal(key === undefined ? path : [...path, key], explainProblem(error, document.root));
    }
    this.document = document.root as unknown as NodeConfigurationFile;
  }

  /** An error that begins with where the setting was said: file, line and column, or the flag or variable. */
  refusal(path: SettingPath, { message, fix, path: named = `$.${path.join('.')}` }: Partial<Problem>): HyperSyncError {
    const label = this.#labelOf(path);
    const source = label ?? this.#placeOf(path);
    const code = label?.startsWith('--') === true ? codes.invalidUsage : codes.invalidConfiguration;
    return new HyperSyncError(code, `${source}: ${named} ${message}`, {
      ...(fix === undefined ? {} : { hint: fix }),
      details: { source, path: named },
    });
  }

  /** A path as it was meant where it was written. */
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

  #placeOf(path: SettingPath): string {
    if (this.#text === null) return 'The configuration';
    const { line, column } = this.#text.placeOf(path);
    return `${this.#sources.file?.path}:${line}:${column}`;
  }
}

function nothingSaid(): HyperSyncError {
  return new HyperSyncError(
    codes.invalidConfiguration,
    'Which node is this? No configuration was named, and none stands in the usual places.',
    {
      hint: 'hypersync certs --nodes a=host:port,b=host:port,c=host:port makes one for each: serve --config FILE. hypersync demo needs none.',
    },
  );
}

/** Puts what flags and variables say into the document. Returns what they said, the strongest first. */
function overlay(
  document: { root: JsonValue },
  { environment, flags }: NodeSettingSources,
): { label: string; path: readonly string[] }[] {
  return NODE_SETTINGS.flatMap(({ name, path, kind }) => {
    const variable = `CONSENSUS_${name.toUpperCase().replaceAll('-', '_')}`;
    const flag = flags[name];
    const text = flag ?? (environment[variable] === '' ? undefined : environment[variable]);
    if (text === undefined) return [];
    put(document, ['root', ...path], READERS[kind](text));
    return [{ label: flag === undefined ? variable : `--${name}`, path }];
  });
}

function put(into: object, [key = '', ...rest]: readonly string[], value: JsonValue): void {
  const record = into as Record<string, JsonValue>;
  if (rest.length === 0) record[key] = value;
  else {
    record[key] ??= {};
    // Anything else than an object is the schema's to refuse.
    if (typeof record[key] === 'object') put(record[key], rest, value);
  }
}

/** What cannot be read stays text, so that the schema says what is allowed. */
const READERS: Readonly<Record<NodeSetting['kind'], (text: string) => JsonValue>> = {
  text: (text) => text,
  number: (text) => (/^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text),
  switch: (text) => (text === 'true' || text === 'false' ? text === 'true' : text),
  members: (text) =>
    text.split(',').map((member) => {
      const [, id, address = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(member.trim()) ?? [];
      if (id === undefined) return address.includes(':') ? { address } : { id: address };
      return { id, address };
    }),
};
