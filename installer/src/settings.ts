import { codes, containsJwt, HyperSyncError } from '@hypersync/base';
import { readDuration } from '@hypersync/base/duration-flag';
import { systemCodeOf } from '@hypersync/base/system-error';
import type { InstallerEnvironment } from './environment.ts';

export type OutputForm = 'text' | 'json' | 'ndjson';

/** Where releases come from. */
export interface Source {
  /** The registry URL, or null for the one in the trust anchor. The anchor itself is not configurable (attack L01). */
  readonly registry: string | null;
  readonly registryKind: 'auto' | 'hypersync' | 'npm';
  /** An offline bundle to use instead of the registry, with no network access. */
  readonly offline: string | null;
  readonly tokenFile: string | null;
  readonly tokenCommand: TokenCommand | null;
  readonly ca: string | null;
}

/** A shell command that prints the credential for the registry. */
export interface TokenCommand {
  readonly text: string;
  /** The file that names it, or null if a flag or a variable does. */
  readonly file: string | null;
}

/** The resolved settings. Flags override environment variables, which override the file. Paths are absolute. */
export interface Settings extends Source {
  readonly root: string;
  readonly tier: string | null;
  /** The name or number of a release. Without a channel, the host stays on it. */
  readonly release: string | null;
  readonly channel: string | null;
  /** The source without what the installation remembers. */
  readonly named: Source;
  /** The license as a file, or by value with the name of the flag or variable that held it. */
  readonly license: { readonly file: string } | { readonly text: string; readonly source: string } | null;
  /** A place outside the installation to which the given bundle is copied, and where later commands look for it. */
  readonly bundleHome?: string;
  /** Whether the command sets up the services, which will use its source later. */
  readonly isForServices?: boolean;
  /** How many generations stay besides the active one when an installation or upgrade prunes. */
  readonly keepGenerations: number;
  /** Whether the command's changes are kept in memory. It is only a flag. */
  readonly isDryRun?: boolean;
  readonly output: OutputForm;
  readonly waitMs: number;
  readonly selfTestTimeoutMs: number;
  readonly network: NetworkSettings;
  /** Consent to a dropped demand for evidence. It is only a flag, so that it cannot be left on for later releases. */
  readonly allowWeakerEvidence?: boolean;
  /** Consent to an upgrade that stops a running cluster. It is only a flag too. */
  readonly allowDowntime?: boolean;
  /** Whether the host is for an existing cluster, so that an expired license may install that cluster's release. */
  readonly isReplacement?: boolean;
  /** The nodes that a change may leave unable to start. This is also only a flag, so that it cannot be left on. */
  readonly abandonedNodes?: readonly string[];
  /** What the flags and the environment have set, by flag, for the commands that messages suggest. */
  readonly given?: ReadonlyMap<string, string>;
}

/** The limits of requests to the registry. Null selects the registry client's default. */
export interface NetworkSettings {
  /** The time allowed for a connection, including the proxy tunnel and the TLS handshake. */
  readonly connectTimeoutMs: number | null;
  /** The time that a request may go without receiving data. */
  readonly idleTimeoutMs: number | null;
  readonly retries: number | null;
}

/** Unparsed flag values, keyed by commander's option names. */
export type RawSettings = Readonly<Record<string, string | undefined>>;

interface Key {
  readonly flag: string;
  readonly variable: string;
  readonly file: string;
}

/** Each setting's name as an option, an environment variable and a file key. */
const KEYS = {
  root: { flag: 'root', variable: 'HYPERSYNC_ROOT', file: 'root' },
  tier: { flag: 'tier', variable: 'HYPERSYNC_TIER', file: 'tier' },
  release: { flag: 'release', variable: 'HYPERSYNC_RELEASE', file: 'release' },
  channel: { flag: 'channel', variable: 'HYPERSYNC_CHANNEL', file: 'channel' },
  keepGenerations: { flag: 'keepGenerations', variable: 'HYPERSYNC_KEEP_GENERATIONS', file: 'keep_generations' },
  registry: { flag: 'registry', variable: 'HYPERSYNC_REGISTRY', file: 'registry' },
  registryKind: { flag: 'registryKind', variable: 'HYPERSYNC_REGISTRY_KIND', file: 'registry_kind' },
  offline: { flag: 'offline', variable: 'HYPERSYNC_OFFLINE', file: 'offline' },
  license: { flag: 'license', variable: 'HYPERSYNC_LICENSE', file: 'license' },
  tokenFile: { flag: 'tokenFile', variable: 'HYPERSYNC_TOKEN_FILE', file: 'token_file' },
  tokenCommand: { flag: 'tokenCommand', variable: 'HYPERSYNC_TOKEN_COMMAND', file: 'token_command' },
  ca: { flag: 'ca', variable: 'HYPERSYNC_CA', file: 'ca' },
  output: { flag: 'output', variable: 'HYPERSYNC_OUTPUT', file: 'output' },
  wait: { flag: 'wait', variable: 'HYPERSYNC_WAIT', file: 'wait' },
  selfTestTimeout: {
    flag: 'selfTestTimeout',
    variable: 'HYPERSYNC_SELF_TEST_TIMEOUT',
    file: 'self_test_timeout',
  },
  connectTimeout: { flag: 'connectTimeout', variable: 'HYPERSYNC_CONNECT_TIMEOUT', file: 'connect_timeout' },
  timeout: { flag: 'timeout', variable: 'HYPERSYNC_TIMEOUT', file: 'timeout' },
  retries: { flag: 'retries', variable: 'HYPERSYNC_RETRIES', file: 'retries' },
} as const satisfies Record<string, Key>;

type Name = keyof typeof KEYS;
type Found = { readonly value: string; readonly source: string; readonly base: string; readonly file?: string };

const PATH_FLAGS: ReadonlySet<string> = new Set(['root', 'config', 'offline', 'license', 'tokenFile', 'ca']);
const SELF_TEST_MS = 120_000;
const MAX_DURATION_MS = 12 * 86_400_000;
const MAX_RETRIES = 100;
const KEPT_GENERATIONS = { usual: 3, max: 9999 } as const;

/** The settings that a setting of higher precedence replaces, because both answer the same question. */
const REPLACED_BY: Readonly<Partial<Record<Name, Name>>> = {
  release: 'channel',
  channel: 'release',
  offline: 'registry',
  tokenFile: 'tokenCommand',
  tokenCommand: 'tokenFile',
};

/** Combines the flags, the environment and the configuration file, in that order of precedence. */
export async function resolveSettings(environment: InstallerEnvironment, flags: RawSettings): Promise<Settings> {
  const { env, cwd, machine } = environment;
  const file = await readConfigFile(environment, flags['config']);
  const fromFlag = ({ flag }: Key): Found | undefined =>
    flags[flag] === undefined ? undefined : { value: flags[flag], source: `--${kebab(flag)}`, base: cwd };
  const fromVariable = ({ variable }: Key): Found | undefined =>
    env[variable] ? { value: env[variable], source: variable, base: cwd } : undefined;
  const find = (name: Name): Found | null => {
    const rival = REPLACED_BY[name];
    for (const from of [fromFlag, fromVariable, (key: Key) => file?.get(key.file)]) {
      const found = from(KEYS[name]);
      if (found !== undefined) return found;
      if (rival !== undefined && from(KEYS[rival]) !== undefined) break;
    }
    return null;
  };
  const text = (name: Name): string | null => find(name)?.value ?? null;
  const path = (name: Name): string | null => {
    const found = find(name);
    return found === null ? null : absolute(found.value, found.base, machine.home);
  };
  const named: Source = {
    registry: text('registry'),
    registryKind: oneOf(find('registryKind'), ['auto', 'hypersync', 'npm'], 'auto'),
    offline: path('offline'),
    tokenFile: path('tokenFile'),
    tokenCommand: tokenCommandOf(find('tokenCommand'), find('tokenFile')),
    ca: path('ca'),
  };
  return {
    root: normalizePath(path('root') ?? defaultRoot(environment)),
    given: givenSettings(environment, flags),
    tier: text('tier'),
    release: text('release'),
    channel: text('channel'),
    keepGenerations: countOf(find('keepGenerations'), KEPT_GENERATIONS.max) ?? KEPT_GENERATIONS.usual,
    ...(flags['dryRun'] !== undefined && { isDryRun: true }),
    ...(flags['allowWeakerEvidence'] !== undefined && { allowWeakerEvidence: true }),
    ...(flags['allowDowntime'] !== undefined && { allowDowntime: true }),
    ...((flags['replacement'] ?? env['HYPERSYNC_REPLACEMENT']) === 'true' && { isReplacement: true }),
    ...(flags['abandonNodes'] !== undefined && { abandonedNodes: flags['abandonNodes'].split(',') }),
    ...named,
    named,
    license: licenseOf(find('license'), machine.home),
    output: oneOf(find('output'), ['text', 'json', 'ndjson'], 'text'),
    waitMs: durationMs(find('wait'), 0),
    selfTestTimeoutMs: durationMs(find('selfTestTimeout'), SELF_TEST_MS),
    network: {
      connectTimeoutMs: timeLimitMs(find('connectTimeout')),
      idleTimeoutMs: timeLimitMs(find('timeout')),
      retries: countOf(find('retries'), MAX_RETRIES),
    },
  };
}

/**
 * Collects the settings that suggested commands must repeat. Environment variables are included, because a launcher or
 * a prefix of the command line may have set them for this run alone.
 */
function givenSettings({ env, cwd, machine }: InstallerEnvironment, flags: RawSettings): ReadonlyMap<string, string> {
  const given = new Map<string, string>();
  const variables = [...Object.values(KEYS), { flag: 'config', variable: 'HYPERSYNC_CONFIG' }]
    .map(({ flag, variable }) => [flag, env[variable] ?? ''] as const)
    .filter(([, value]) => value !== '' && !containsJwt(value));
  for (const [flag, value] of new Map([...variables, ...Object.entries(flags)])) {
    if (value === undefined) continue;
    given.set(`--${kebab(flag)}`, PATH_FLAGS.has(flag) ? absolute(value, cwd, machine.home) : value);
  }
  return given;
}

/** Returns the default installation directory: system-wide for root, and under the XDG data home for other users. */
function defaultRoot({ env, machine }: InstallerEnvironment): string {
  if (machine.isAdministrator) return '/var/lib/hypersync';
  const data = env['XDG_DATA_HOME'];
  if (data !== undefined && data.startsWith('/')) return `${data}/hypersync`;
  if (machine.home !== '') return `${machine.home}/.local/share/hypersync`;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    'This user has no home directory, so there is no default root.',
    {
      hint: 'Pass --root DIR, or set HYPERSYNC_ROOT.',
    },
  );
}

/** Reads the configuration file. An explicitly named file must exist; the default locations are optional. */
async function readConfigFile(
  environment: InstallerEnvironment,
  flag: string | undefined,
): Promise<ReadonlyMap<string, Found> | null> {
  const { env, cwd, machine, fs } = environment;
  const named = flag ?? (env['HYPERSYNC_CONFIG'] === '' ? undefined : env['HYPERSYNC_CONFIG']);
  const folder = env['XDG_CONFIG_HOME'] || (machine.home === '' ? null : `${machine.home}/.config`);
  const usual = [...(folder === null ? [] : [`${folder}/hypersync/install.yaml`]), '/etc/hypersync/install.yaml'];
  const path = named === undefined ? usual.find((one) => isVisible(fs, one)) : absolute(named, cwd, machine.home);
  if (path === undefined) return null;
  const { readConfig } = await import('./config-file.ts');
  const allowed = Object.values(KEYS).map((key) => key.file);
  return readConfig(path, allowed);
}

/** Checks whether a path exists. A service account often has a HOME that it may not enter, which counts as absent. */
function isVisible(fs: InstallerEnvironment['fs'], path: string): boolean {
  try {
    return fs.stat(path) !== null;
  } catch (thrown) {
    if (systemCodeOf(thrown) === 'EACCES') return false;
    throw thrown;
  }
}

function licenseOf(found: Found | null, home: string): Settings['license'] {
  if (found === null) return null;
  const { value, source, base } = found;
  return containsJwt(value) ? { text: value, source } : { file: absolute(value, base, home) };
}

function tokenCommandOf(command: Found | null, tokenFile: Found | null): TokenCommand | null {
  if (command === null) return null;
  if (tokenFile !== null) throw invalidSetting(command, `cannot be used with ${tokenFile.source}`);
  if (command.value.trim() === '') throw invalidSetting(command, 'is empty');
  return { text: command.value, file: command.file ?? null };
}

function oneOf<T extends string>(found: Found | null, allowed: readonly T[], otherwise: T): T {
  if (found === null) return otherwise;
  const match = allowed.find((one) => one === found.value);
  if (match !== undefined) return match;
  throw invalidSetting(found, `is ${JSON.stringify(found.value.slice(0, 40))}; use one of: ${allowed.join(', ')}`);
}

/** Parses a duration. A bare number means seconds. */
function durationMs(found: Found | null, otherwise: number): number {
  if (found === null) return otherwise;
  const ms = readDuration(found.value, 's');
  if (ms !== null && ms <= MAX_DURATION_MS) return Math.round(ms);
  throw invalidSetting(
    found,
    `is ${JSON.stringify(found.value.slice(0, 40))}, not a duration of up to 12d, such as 30s or 5m`,
  );
}

/** Parses a time limit. Zero is refused, because every phase of a request must have a limit. */
function timeLimitMs(found: Found | null): number | null {
  if (found === null) return null;
  const limit = durationMs(found, 0);
  if (limit > 0) return limit;
  throw invalidSetting(found, 'must be more than 0 seconds');
}

function countOf(found: Found | null, max: number): number | null {
  if (found === null) return null;
  if (/^\d+$/.test(found.value) && Number(found.value) <= max) return Number(found.value);
  throw invalidSetting(found, `is ${JSON.stringify(found.value.slice(0, 40))}, not a whole number from 0 to ${max}`);
}

function invalidSetting({ source }: Found, what: string): HyperSyncError {
  const code = source.startsWith('--') ? codes.invalidUsage : codes.invalidConfiguration;
  return new HyperSyncError(code, `${source} ${what}.`, { details: { source } });
}

/** Resolves the path of a setting, which may start with `~/`. */
export function absolute(path: string, base: string, home: string): string {
  if (path.startsWith('~/')) {
    if (home !== '') return `${home}${path.slice(1)}`;
    throw new HyperSyncError(codes.invalidConfiguration, `Cannot resolve ${path}: this user has no home directory.`, {
      hint: 'Use an absolute path, or set HOME.',
    });
  }
  return path.startsWith('/') ? path : `${base}/${path}`;
}

function normalizePath(path: string): string {
  const parts: string[] = [];
  for (const part of path.split('/')) {
    if (part === '..') parts.pop();
    else if (part !== '' && part !== '.') parts.push(part);
  }
  return `/${parts.join('/')}`;
}

const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);
