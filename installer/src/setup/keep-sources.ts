/**
 * @file Saves the registry, credentials and proxy that this command has used, so that the updater can use them too. The
 * updater runs as a service, so it sees neither this command's flags nor files in /root.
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

const PROXY_VARIABLES = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY'].flatMap((name) => [name, name.toLowerCase()]);

interface Source {
  readonly key: string;
  readonly value: string | null;
  /** If the value is a path, the name and the limit of its copy. */
  readonly copy?: { readonly name: string; readonly maxBytes: number };
}

function sourcesOf({ settings }: Context): readonly Source[] {
  return [
    { key: 'registry', value: settings.registry },
    { key: 'registry_kind', value: settings.registryKind === 'auto' ? null : settings.registryKind },
    { key: 'ca', value: settings.ca, copy: { name: 'registry-ca.crt', maxBytes: LIMITS.certificateBundleBytes } },
    { key: 'token_file', value: settings.tokenFile, copy: { name: 'registry.token', maxBytes: LIMITS.keyFileBytes } },
    { key: 'offline', value: settings.offline, copy: { name: 'bundle.tgz', maxBytes: LIMITS.tarballBytes } },
  ];
}

/** Lists the keys of `install.yaml` that would make upgrades use another source than this command names. */
export function overridingSources(context: Context): readonly string[] {
  const { environment, settings } = context;
  if (environment.fs.stat(SOURCES_FILE) === null) return [];
  const text = readInputText(environment, SOURCES_FILE, LIMITS.configBytes);
  const saved: unknown = parseYaml(toUtf8(text), { ...CONFIG_LIMITS, source: SOURCES_FILE });
  if (!isObject(saved)) return [];
  const differing = sourcesOf(context).filter(({ key, value, copy }) => {
    const kept = saved[key];
    if (value === null || typeof kept !== 'string') return false;
    if (copy === undefined) return value.replace(/\/+$/, '') !== kept.replace(/\/+$/, '');
    const path = absolute(kept, CONFIG_FOLDER, environment.machine.home);
    const digestOf = (file: string): string => sha512Hex(readInput(environment, file, copy.maxBytes));
    return path !== value && digestOf(path) !== digestOf(value);
  });
  // A bundle takes precedence over a registry.
  const namesOnlyRegistry = settings.given?.has('--registry') === true && !settings.given.has('--offline');
  return [...differing.map(({ key }) => key), ...(namesOnlyRegistry && 'offline' in saved ? ['offline'] : [])];
}

/** Adds to `install.yaml` what it does not set yet, and creates `updater.env` if the command has used a proxy. */
export async function keepSources(context: Context): Promise<void> {
  const { environment, report } = context;
  const { fs } = environment;
  const write = async (name: string, bytes: Uint8Array, mode: number): Promise<void> => {
    await makeFolders(fs, CONFIG_FOLDER);
    await replaceFiles(fs, CONFIG_FOLDER, new Map([[name, bytes]]), mode);
  };

  const path = SOURCES_FILE;
  const existing = fs.stat(path);
  const present = existing === null ? '' : readInputText(environment, path, LIMITS.configBytes);
  const missing = sourcesOf(context).filter(
    ({ key, value }) => value !== null && !new RegExp(`^["']?${key}["']?\\s*:`, 'm').test(present),
  );
  // Lines can be appended only to a plain block mapping. A link belongs to a configuration manager.
  const isExtensible = existing === null || (existing.kind === 'file' && !/^(\s*\{|\.\.\.|\s+\S+:)/m.test(present));
  if (missing.length > 0 && isExtensible) {
    let added = '';
    for (const { key, value, copy } of missing) {
      if (copy !== undefined) await write(copy.name, readInput(environment, value!, copy.maxBytes), 0o600);
      added += `${key}: ${JSON.stringify(copy?.name ?? value)}\n`;
    }
    await write(
      'install.yaml',
      toUtf8(`${present.replace(/([^\n])$/, '$1\n')}${added}`),
      existing === null ? 0o644 : existing.mode & 0o777,
    );
    report.progress({
      event: 'note',
      message: `Saved ${missing.map(({ key }) => key).join(', ')} in ${path} for upgrades.`,
    });
  } else if (missing.length > 0) {
    report.progress({
      event: 'warning',
      message: `upgrades use ${path}, so check that it sets ${missing.map(({ key }) => key).join(', ')}.`,
    });
  }

  const proxies = PROXY_VARIABLES.flatMap((name) => {
    const value = environment.env[name] ?? '';
    return value === '' || /[\n']/.test(value) ? [] : [`${name}='${value}'\n`];
  });
  if (proxies.length > 0 && fs.stat(`${CONFIG_FOLDER}/updater.env`) === null)
    await write('updater.env', toUtf8(proxies.join('')), 0o600);
}
