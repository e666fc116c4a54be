/** @file The settings of the federation. It is a separate entry point, so that no other command loads its validator. */
import { codes, HyperSyncError } from '@hypersync/base';
import type { Problem } from '@hypersync/document-parser';
import { FEDERATION_VALIDATORS } from './generated/federation-validators.mjs';
import { refuseIgnoredSettings, SECTION } from './federation-ignored-settings.ts';
import { AGENT_SETTINGS, FORGE_SETTINGS, type FederationSetting } from './federation-setting-names.ts';
import { readerOf } from './federation-values.ts';
import { LayeredSettings, valueAt, type Override } from './layered-settings.ts';
import type { SettingPath, SettingSources } from './sources.ts';

export { readSeconds } from './federation-values.ts';

/** The `consensus` section of `bridge.runtime.yaml`, with schema defaults applied. Times are in seconds. */
export interface FederationSection {
  readonly node_id?: string;
  readonly environment?: string;
  readonly enabled: boolean;
  readonly election_method?: 'highest-epoch' | 'consensus-lease' | 'highest_epoch' | 'consensus_lease';
  readonly self_election: boolean;
  readonly interval: number;
  readonly leader_poll_interval: number;
  readonly stale_threshold: number;
  readonly lease_ttl: number;
  readonly takeover_delay?: number;
  readonly priority: number;
  readonly preferred_leader?: string;
  readonly epoch?: number;
  readonly seal_file?: string;
  readonly log_level: 'debug' | 'info' | 'warn' | 'error';
  readonly heartbeat: { readonly enabled: boolean; readonly interval: number };
  readonly api: Texts<'listen' | 'advertise' | 'tls_cert' | 'tls_key' | 'deploy_token_file'>;
  readonly cluster: Texts<'clients' | 'node_config' | 'token_file' | 'ca' | 'cert' | 'key'>;
  readonly handover: {
    readonly enabled: boolean;
    readonly on_demotion?: 'release' | 'drain';
    readonly drain_delay: number;
    readonly stop_timeout: number;
    readonly startup_wait: number;
    readonly check_interval: number;
    readonly network?: string;
    readonly allowed_host_paths?: readonly string[];
    readonly allowed_volumes?: readonly string[];
    readonly allowed_labels?: readonly string[];
    /** In bytes. */
    readonly max_memory?: number;
    readonly max_cpus?: number;
    readonly max_pids?: number;
  };
  readonly forge: Texts<'url' | 'ca' | 'data_dir' | 'tls_cert' | 'tls_key'> & {
    readonly timeout: number;
    readonly listen: string;
    readonly public_status: boolean;
  };
  readonly ledger_forward?: boolean;
  readonly ledger: Texts<'url' | 'token_file' | 'ca'>;
}

type Texts<K extends string> = Readonly<Partial<Record<K, string>>>;

/** Where a secret is: in a variable, or in a file that can be read again. */
export type SecretSource = { readonly value: string } | { readonly file: string };

const pathOf = (key: string): readonly string[] => [SECTION, ...key.split('.')];

/** The validated settings of one federation command. Keys are written with dots, such as `forge.url`. */
export class FederationSettings {
  readonly values: FederationSection;
  readonly #layers: LayeredSettings;
  readonly #settings: readonly FederationSetting[];
  readonly #sources: SettingSources;

  /**
   * @param settings The flags and variables that the command reads.
   * @throws HS-1104 or HS-1008 for malformed or oversized YAML, and HS-1007 (HS-1002 for a flag) for an invalid
   * setting.
   */
  constructor(sources: SettingSources, settings: readonly FederationSetting[]) {
    this.#settings = settings;
    this.#sources = sources;
    this.#layers = new LayeredSettings(sources, settings.map(overrideOf), SECTION);
    // The whole section is validated, including the keys of the other commands.
    for (const setting of [...AGENT_SETTINGS, ...FORGE_SETTINGS]) this.#layers.parseString(overrideOf(setting));
    const document = this.#layers.validated(FEDERATION_VALIDATORS['federation-configuration'], rewordUrl);
    this.values = (document as { readonly consensus: FederationSection }).consensus;
    for (const { key } of settings.filter(({ kind }) => kind === 'url')) {
      const url = this.#textOf(key)?.replace(/^dominion:/, 'https:');
      if (url !== undefined && !URL.canParse(url)) throw this.#layers.errorAt(pathOf(key), rewordUrl(pathOf(key))!);
    }
  }

  /**
   * Refuses keys and variables that seem to be meant for a federation agent, but that it does not read.
   * @param isAlone Whether the agent would lead alone, which makes the check stricter.
   * @throws HS-1007 for the first such setting.
   */
  refuseIgnored(isAlone: boolean): void {
    const { skipped } = this.#layers;
    refuseIgnoredSettings({ sources: this.#sources, skipped, isAlone, isGiven: (key) => this.isGiven(key) });
  }

  /** Returns the absolute path that a key names, if it is set. */
  file(key: string): string | undefined {
    const path = this.#textOf(key);
    return path === undefined ? undefined : this.#layers.absolute(pathOf(key), path);
  }

  /**
   * Locates a secret that is given either in `variable` or in the file that `key` names. The usual precedence applies.
   * @throws HS-1007 if both are given as variables.
   */
  secret(variable: string, key: string): SecretSource | undefined {
    const [value = '', file] = [this.#sources.environment[variable], this.file(key)];
    const origin = this.#layers.originOf(pathOf(key));
    if (value === '' || origin.startsWith('--')) return file === undefined ? undefined : { file };
    if (origin !== this.#settingOf(key).variable) return { value };
    throw this.errorAt(key, `conflicts with ${variable}.`, `Unset ${variable} or ${origin}.`);
  }

  /** Creates an error that starts with the key's origin: its flag, its variable, or its file, line and column. */
  errorAt(key: string, message: string, fix: string): HyperSyncError {
    return this.#layers.errorAt(pathOf(key), { message, fix });
  }

  /** Whether a flag, a variable or the file sets a key, as opposed to its default. */
  isGiven(key: string): boolean {
    return this.#layers.isGiven(pathOf(key));
  }

  /** Creates the error for a key that is required but not set. */
  missing(key: string): HyperSyncError {
    const { variable, name } = this.#settingOf(key);
    return new HyperSyncError(codes.invalidConfiguration, `${variable} is required, but it is not set.`, {
      hint: `Set ${variable}, pass --${name}, or add ${SECTION}.${key} to bridge.runtime.yaml.`,
      details: { source: variable, path: `$.${SECTION}.${key}` },
    });
  }

  #settingOf(key: string): FederationSetting {
    const setting = this.#settings.find((one) => one.key === key);
    if (setting === undefined) throw new TypeError(`This command has no setting ${key}.`);
    return setting;
  }

  #textOf(key: string): string | undefined {
    return valueAt(this.values, key.split('.')) as string | undefined;
  }
}

function overrideOf(setting: FederationSetting): Override {
  return { name: setting.name, variable: setting.variable, path: pathOf(setting.key), read: readerOf(setting) };
}

/**
 * Describes an invalid URL without repeating it, because it may contain a password. Returns null for other settings.
 */
function rewordUrl(path: SettingPath): Partial<Problem> | null {
  if (path.at(-1) !== 'url' && path.at(-1) !== 'advertise') return null;
  const schemes = path[1] === 'forge' ? 'dominion://, https:// or http://' : 'https:// or http://';
  return {
    message: `is not a valid ${schemes} URL.`,
    fix: 'Write it as https://HOST[:PORT][/PATH], without credentials.',
  };
}
