import { codes, HyperSyncError, LIMITS, type JsonValue } from '@hypersync/base';
import { explainProblem, type Problem } from './explain-problem.ts';
import { NODE_SETTINGS, type NodeSetting } from './node-setting-names.ts';
import { NODE_VALIDATORS } from './generated/node-validators.mjs';
import { parsePositionedYaml, type PositionedYaml } from './parse-yaml.ts';
import type { NodeConfigurationFile } from './node-configuration.ts';

/** The sources of a node's settings. Flags override environment variables, which override the file. */
export interface NodeSettingSources {
  /** The configuration file, if any. `path` must be absolute. */
  readonly file: { readonly path: string; readonly bytes: Uint8Array } | null;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Flag values, keyed by setting name. */
  readonly flags: Readonly<Record<string, string | undefined>>;
  /**
   * The absolute base of relative paths in flags and variables. Paths in the file are relative to the file's directory.
   */
  readonly cwd: string;
}

export type SettingPath = readonly (string | number)[];

/** Merges all sources into one validated document, and tracks where each setting came from. */
export class NodeSettings {
  readonly document: NodeConfigurationFile;
  readonly #sources: NodeSettingSources;
  readonly #text: PositionedYaml | null;
  readonly #given: readonly { readonly label: string; readonly path: SettingPath }[];

  /**
   * @throws HS-1104 or HS-1008 for malformed or oversized YAML, and HS-1007 (HS-1002 for a flag) for an invalid
   * setting.
   */
  constructor(sources: NodeSettingSources) {
    const { file } = sources;
    const limits = { maxBytes: LIMITS.configBytes, maxDepth: 8, source: file?.path ?? '' };
    this.#sources = sources;
    this.#text = file === null ? null : parsePositionedYaml(file.bytes, limits);
    const document = { root: this.#text?.value ?? {} };
    this.#given = overlay(document, sources);
    if (file === null && this.#given.length === 0) throw missingConfiguration();
    const validate = NODE_VALIDATORS['node-configuration'];
    if (!validate(document.root)) {
      const [error] = validate.errors ?? [];
      const path = (error?.instancePath ?? '').split('/').slice(1);
      const key = (error?.params as { additionalProperty?: string } | undefined)?.additionalProperty;
      // The value is not repeated, because a URL may contain a password.
      if (path.at(-1) === 'traces_endpoint') throw this.#invalidTracesEndpoint();
      throw this.errorAt(key === undefined ? path : [...path, key], explainProblem(error, document.root));
    }
    this.document = document.root as unknown as NodeConfigurationFile;
    const { traces_endpoint: endpoint } = this.document.consensus;
    if (endpoint !== undefined && !URL.canParse(endpoint)) throw this.#invalidTracesEndpoint();
  }

  /** Creates an error that starts with the setting's origin: its file, line and column, or its flag or variable. */
  errorAt(path: SettingPath, { message, fix, path: named = `$.${path.join('.')}` }: Partial<Problem>): HyperSyncError {
    const label = this.#labelOf(path);
    const source = label ?? this.#positionOf(path);
    const code = label?.startsWith('--') === true ? codes.invalidUsage : codes.invalidConfiguration;
    return new HyperSyncError(code, `${source}: ${named} ${message}`, {
      ...(fix === undefined ? {} : { hint: fix }),
      details: { source, path: named },
    });
  }

  /** Resolves a path against the base directory of the source that set it. */
  absolute(path: SettingPath, value: string): string {
    if (value.startsWith('/')) return value;
    const { file, cwd } = this.#sources;
    const inFile = this.#labelOf(path) === undefined && file !== null;
    const folder = inFile ? file.path.slice(0, file.path.lastIndexOf('/')) : cwd;
    return `${folder}/${value.replace(/^\.\//, '')}`;
  }

  #invalidTracesEndpoint(): HyperSyncError {
    return this.errorAt(['consensus', 'traces_endpoint'], {
      message: 'is not an http or https URL.',
      fix: 'Set traces_endpoint to a URL such as http://127.0.0.1:4318/v1/traces.',
    });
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

function missingConfiguration(): HyperSyncError {
  return new HyperSyncError(
    codes.invalidConfiguration,
    'No node configuration was given, and none was found in the default locations.',
    {
      hint: 'Create one for each node with hypersync certs --nodes a=host:port,b=host:port,c=host:port, then run hypersync serve --config FILE. To try a cluster without configuration, run hypersync demo.',
    },
  );
}

/** Applies flags and environment variables to the document. Returns the settings applied, highest precedence first. */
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
    // If this is not an object, schema validation reports it.
    if (typeof record[key] === 'object') put(record[key], rest, value);
  }
}

/** Value parsers by kind. An unparsable value stays a string, so that schema validation reports what is allowed. */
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
