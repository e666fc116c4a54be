/**
 * @file What a member's updater needs in /etc/hypersync besides the source that the installation remembers. The updater
 * runs as a service, so it sees neither this command's environment nor files in /root.
 */
import { LIMITS, sha512Hex, toUtf8 } from '@hypersync/base';
import { isObject } from '@hypersync/base/shape';
import { parseYaml } from '@hypersync/manifest';
import { makeFolders, replaceFiles } from '@hypersync/store';
import { CONFIG_LIMITS } from '../config-values.ts';
import type { Context } from '../context.ts';
import { readInput, readInputText } from '../input-file.ts';
import { absolute } from '../settings.ts';

export const CONFIG_FOLDER = '/etc/hypersync';
export const SOURCES_FILE = `${CONFIG_FOLDER}/install.yaml`;
/** The place where an operator puts a member's next bundle. */
const MEMBER_BUNDLE = `${CONFIG_FOLDER}/bundle.tgz`;

const PROXY_VARIABLES = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].flatMap((name) => [name, name.toLowerCase()]);

interface Source {
  readonly key: string;
  readonly value: string | null;
  /** If the value is a path, the limit of its file. */
  readonly maxBytes?: number;
}

function sourcesOf({ settings: { named } }: Context): readonly Source[] {
  return [
    { key: 'registry', value: named.registry },
    { key: 'registry_kind', value: named.registryKind === 'auto' ? null : named.registryKind },
    { key: 'ca', value: named.ca, maxBytes: LIMITS.certificateBundleBytes },
    { key: 'token_file', value: named.tokenFile, maxBytes: LIMITS.keyFileBytes },
    { key: 'token_command', value: named.tokenCommand?.text ?? null },
    { key: 'offline', value: named.offline, maxBytes: LIMITS.tarballBytes },
  ];
}

/** Lists the keys of `install.yaml` that would make upgrades use another source than this command names. */
export function overridingSources(context: Context): readonly string[] {
  const { environment, settings } = context;
  if (environment.fs.stat(SOURCES_FILE) === null) return [];
  const text = readInputText(environment, SOURCES_FILE, LIMITS.configBytes);
  const saved: unknown = parseYaml(toUtf8(text), { ...CONFIG_LIMITS, source: SOURCES_FILE });
  if (!isObject(saved)) return [];
  const differing = sourcesOf(context).filter(({ key, value, maxBytes }) => {
    const kept = saved[key];
    if (value === null || typeof kept !== 'string') return false;
    if (maxBytes === undefined) return value.replace(/\/+$/, '') !== kept.replace(/\/+$/, '');
    const path = absolute(kept, CONFIG_FOLDER, environment.machine.home);
    const digestOf = (file: string): string => sha512Hex(readInput(environment, file, maxBytes));
    // The command replaces the bundle in that place.
    return path !== value && path !== MEMBER_BUNDLE && digestOf(path) !== digestOf(value);
  });
  // A bundle takes precedence over a registry.
  const namesOnlyRegistry = settings.named.registry !== null && settings.named.offline === null;
  const rivals = [
    ...(namesOnlyRegistry ? ['offline'] : []),
    ...(settings.named.tokenCommand === null ? [] : ['token_file']),
    ...(settings.named.tokenFile === null ? [] : ['token_command']),
  ];
  return [...differing.map(({ key }) => key), ...rivals.filter((key) => key in saved)];
}

/** Returns the context for a member's installation, which remembers a given bundle at `MEMBER_BUNDLE`. */
export function forMember(context: Context): Context {
  const { settings } = context;
  const bundle = settings.named.offline === null ? {} : { bundleHome: MEMBER_BUNDLE };
  return { ...context, settings: { ...settings, ...bundle, isForServices: true } };
}

/** Creates `updater.env` if the command has used a proxy and the file is missing. Returns whether it did. */
export async function keepProxy({ environment: { env, fs } }: Context): Promise<boolean> {
  const proxies = PROXY_VARIABLES.flatMap((name) => {
    const value = env[name] ?? '';
    return value === '' || /[\n']/.test(value) ? [] : [`${name}='${value}'\n`];
  });
  if (proxies.length === 0 || fs.stat(`${CONFIG_FOLDER}/updater.env`) !== null) return false;
  await makeFolders(fs, CONFIG_FOLDER);
  await replaceFiles(fs, CONFIG_FOLDER, new Map([['updater.env', toUtf8(proxies.join(''))]]), 0o600);
  return true;
}
