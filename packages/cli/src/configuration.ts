import { existsSync } from 'node:fs';
import { isHyperSyncError, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import type { MechanismOffer } from '@hypersync/manifest';
import { readNodeConfiguration, type NodeConfiguration, type SettingSources } from '@hypersync/settings';
import { activeManifest } from './catalog.ts';
import { absolute, type Context } from './context.ts';

/** The configuration file and the settings given as flags, under commander's camelCase names. */
export type ConfigurationFlags = { readonly config?: string } & Readonly<Record<string, unknown>>;

/**
 * Reads a node's configuration from file, environment and flags.
 * @throws HS-1004, HS-1007 and others, with the location of the error.
 */
export function readConfiguration(
  { environment }: Context,
  flags: ConfigurationFlags,
  offer: MechanismOffer,
): NodeConfiguration {
  return readNodeConfiguration(settingSources(environment, findConfiguration({ environment }, flags), flags), offer);
}

/**
 * Collects the configuration file at `path`, if any, the variables and the flags.
 * @throws HS-1004 or HS-1008 if the file is unreadable or too large.
 */
export function settingSources(
  { env, cwd }: Context['environment'],
  path: string | null,
  flags: ConfigurationFlags,
): SettingSources {
  const file = path === null ? null : { path, bytes: toUtf8(readUserText(path, LIMITS.configBytes)) };
  const named = Object.entries(flags).flatMap(([name, value]) =>
    typeof value === 'string' ? [[kebab(name), value]] : [],
  );
  return { file, environment: env, flags: Object.fromEntries(named), cwd };
}

const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/**
 * Returns the path of the configuration file. An explicitly named file must exist; the default locations are optional.
 */
export function findConfiguration(
  { environment }: Pick<Context, 'environment'>,
  { config }: { readonly config?: string },
): string | null {
  const { env } = environment;
  const named = config ?? env['CONSENSUS_CONFIG'];
  if (named !== undefined && named !== '') return absolute(environment, named);
  const home = env['XDG_CONFIG_HOME'] ?? `${env['HOME'] ?? ''}/.config`;
  return [`${home}/hypersync/node.yaml`, '/etc/hypersync/node.yaml'].find((path) => existsSync(path)) ?? null;
}

/**
 * Returns the tier's mechanisms with their signed defaults. It includes recalled ones that were left out, because a
 * node that has migrated away from one still names it in its configuration.
 */
export function offerOf(host: Pick<Host, 'manifest'>, { environment }: Context): MechanismOffer {
  const mechanisms = host.manifest.plugins.map(({ mechanism, config }) => [mechanism.id, config] as const);
  return { mechanisms: new Map(mechanisms), rules: environment.catalog().rules };
}

/**
 * Reads a configuration for a command that does not run the node. The installation's mechanisms come first, as for
 * `serve`. The compiled-in ones are accepted too, because the file may be that of a host with another tier or release.
 */
export function readWithKnownMechanisms<T>(context: Context, read: (offer: MechanismOffer) => T): T {
  const installed = installedOffer(context);
  if (installed === null) return read(compiledOffer(context));
  try {
    return read(installed);
  } catch (refusal) {
    try {
      return read(compiledOffer(context));
    } catch {
      throw refusal;
    }
  }
}

/** Returns null if there is no installation or its manifest is damaged. The node may be running regardless. */
function installedOffer(context: Context): MechanismOffer | null {
  try {
    const manifest = activeManifest(context.root);
    return manifest === null ? null : offerOf({ manifest }, context);
  } catch (thrown) {
    if (isHyperSyncError(thrown)) return null;
    throw thrown;
  }
}

function compiledOffer({ environment }: Context): MechanismOffer {
  const { mechanisms, rules } = environment.catalog();
  return { mechanisms: new Map(mechanisms.map(({ id, defaults }) => [id, defaults])), rules };
}
