/** @file Reads the settings that the federation commands share. */
import { existsSync } from 'node:fs';
import { codes, HyperSyncError, LIMITS, readUserText } from '@hypersync/base';
import type { ForgeClientOptions } from '@hypersync/federation';
import { FederationSettings } from '@hypersync/settings/federation-settings';
import type { FederationSetting } from '@hypersync/settings/federation-setting-names';
import { bindableHost, parseAddress } from '@hypersync/network';
import { settingSources, type ConfigurationFlags } from '../../configuration.ts';
import { absolute, type Context } from '../../context.ts';

/**
 * Merges `bridge.runtime.yaml`, variables and flags. A file that is named must exist; the default one is optional.
 * @throws HS-1004, HS-1007 and others, with the location of the error.
 */
export function readSettings(
  { environment }: Context,
  flags: ConfigurationFlags,
  table: readonly FederationSetting[],
): FederationSettings {
  const named = flags.config ?? environment.env['BRH_CONFIG'] ?? '';
  const path = absolute(environment, named === '' ? 'bridge.runtime.yaml' : named);
  const found = named !== '' || existsSync(path) ? path : null;
  const misnamed = absolute(environment, 'bridge.runtime.yml');
  if (found === null && existsSync(misnamed))
    throw new HyperSyncError(codes.invalidConfiguration, `${misnamed} would be ignored because of its extension.`, {
      hint: 'Rename it to bridge.runtime.yaml, or name a file with --config.',
    });
  return new FederationSettings(settingSources(environment, found, flags), table);
}

/** @throws HS-1007, with the ways to set the key, if the value is missing. */
export function required<T>(settings: FederationSettings, key: string, value: T | undefined): T {
  if (value !== undefined) return value;
  throw settings.missing(key);
}

/** Converts seconds to whole milliseconds. */
export const milliseconds = (seconds: number): number => Math.round(1000 * seconds);

/** Parses `host:port` into an address that a server can bind. */
export function listenAddressOf(text: string): { host: string; port: number } {
  const { host, port } = parseAddress(text);
  return { host: bindableHost(host), port };
}

/** Reads the CA certificates that a key names, if it is set. */
export function authoritiesOf(settings: FederationSettings, key: string): string | undefined {
  const path = settings.file(key);
  return path === undefined ? undefined : readUserText(path, LIMITS.certificateBundleBytes);
}

/** Reads the certificate and key of a server, if they are set. */
export function tlsOf(
  settings: FederationSettings,
  server: 'api' | 'forge',
): { cert: string; key: string } | undefined {
  const [certKey, keyKey] = [`${server}.tls_cert`, `${server}.tls_key`];
  if ((settings.file(certKey) ?? settings.file(keyKey)) === undefined) return undefined;
  const read = (key: string): string => readUserText(required(settings, key, settings.file(key)), LIMITS.keyFileBytes);
  return { cert: read(certKey), key: read(keyKey) };
}

/** Returns how to reach the forge, or undefined if none is configured. */
export function forgeOptionsOf({ environment }: Context, settings: FederationSettings): ForgeClientOptions | undefined {
  const { url: address, timeout } = settings.values.forge;
  if (address === undefined) return undefined;
  return { address, ca: authoritiesOf(settings, 'forge.ca'), env: environment.env, timeoutMs: milliseconds(timeout) };
}
