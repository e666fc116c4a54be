import { existsSync } from 'node:fs';
import { LIMITS } from '@hypersync/base';
import type { Credentials } from '@hypersync/network';
import type { Founders, Host } from '@hypersync/host';
import { readNodeConfiguration, type MechanismOffer, type NodeConfiguration } from '@hypersync/manifest';
import { absolute, type Context } from './context.ts';
import { readBytes } from './files.ts';

/** Where the settings of a node come from, beside the environment; the settings are called as commander calls them. */
export type ConfigurationFlags = { readonly config?: string } & Readonly<Record<string, unknown>>;

/** What the node is to be started with. Throws HS-1004, HS-1007 and others for what is wrong, with its place. */
export function readConfiguration(
  { environment }: Context,
  flags: ConfigurationFlags,
  offer: MechanismOffer,
): NodeConfiguration {
  const { env, cwd } = environment;
  const path = findConfiguration({ environment }, flags);
  const file = path === null ? null : { path, bytes: readBytes(path, LIMITS.configBytes) };
  const named = Object.entries(flags).flatMap(([name, value]) =>
    typeof value === 'string' ? [[kebab(name), value]] : [],
  );
  return readNodeConfiguration({ file, environment: env, flags: Object.fromEntries(named), cwd }, offer);
}

const kebab = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

/** A file that was named must be there; the usual places may be empty. */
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

/** What an installation can run, with the defaults that were signed with it. */
export function offerOf(host: Host, { environment }: Context): MechanismOffer {
  const mechanisms = host.mechanisms.map(({ id }) => [id, host.plugin(id).entry.config] as const);
  return { mechanisms: new Map(mechanisms), rules: environment.catalog().rules };
}

/** What the vendor offers, for a host where nothing has to be installed. */
export function offerOfVendor({ environment }: Context): MechanismOffer {
  const { mechanisms, rules } = environment.catalog();
  return { mechanisms: new Map(mechanisms.map(({ id, defaults }) => [id, defaults])), rules };
}

/** Null for plain text. Throws HS-1004. */
export function readCredentials({ tls }: NodeConfiguration): Credentials | null {
  if (tls === null) return null;
  const text = (path: string): string => Buffer.from(readBytes(path, LIMITS.keyFileBytes)).toString();
  return { ca: text(tls.ca), certificate: text(tls.certificate), key: text(tls.key) };
}

export function readSigningKey({ signingKey }: NodeConfiguration): string | null {
  return signingKey === null ? null : Buffer.from(readBytes(signingKey, LIMITS.keyFileBytes)).toString();
}

/** This node and its peers, as the host wants them. Throws HS-1004. */
export function foundersOf(configuration: NodeConfiguration): Founders {
  const signingKey = readSigningKey(configuration);
  const peers = configuration.peers.map(({ id, weight, address, publicKey }) => ({
    id,
    weight,
    ...(address === null ? {} : { address }),
    ...(publicKey === null ? {} : { publicKey }),
  }));
  const { nodeId, weight } = configuration;
  return { nodeId, weight, peers, ...(signingKey === null ? {} : { signingKey }) };
}
