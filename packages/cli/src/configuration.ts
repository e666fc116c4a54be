import { LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import {
  readNodeConfiguration,
  type MechanismOffer,
  type NodeConfiguration,
  type SettingSources,
} from '@hypersync/settings';
import type { Context } from './context.ts';
import { defaultMechanism, installedOn } from './default-mechanism.ts';
import type { Environment } from './environment.ts';
import { findConfiguration } from './host-nodes.ts';

export { findConfiguration };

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
  { env, cwd }: Pick<Environment, 'env' | 'cwd'>,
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
 * Returns the tier's mechanisms with their signed defaults. It includes recalled ones that were left out, because a
 * node that has migrated away from one still names it in its configuration.
 */
export function offerOf(host: Host, { environment }: { environment: Pick<Environment, 'catalog'> }): MechanismOffer {
  const mechanisms = host.manifest.plugins.map(({ mechanism, config }) => [mechanism.id, config] as const);
  const catalog = environment.catalog();
  const defaultFor = (nodes: number): string | null => defaultMechanism(installedOn(catalog, host), nodes);
  return { mechanisms: new Map(mechanisms), rules: catalog.rules, defaultFor };
}

/** Returns the vendor's mechanisms and defaults, for commands that need no installation. */
export function offerOfVendor({ environment }: Context): MechanismOffer {
  const catalog = environment.catalog();
  const mechanisms = new Map(catalog.mechanisms.map(({ id, defaults }) => [id, defaults]));
  return { mechanisms, rules: catalog.rules, defaultFor: (nodes) => defaultMechanism(catalog, nodes) };
}

/** Accepts any mechanism, for commands that read a node's file only for its addresses and credentials. */
export function uncheckedOffer(context: Context): MechanismOffer {
  return { ...offerOfVendor(context), acceptsAny: true };
}
