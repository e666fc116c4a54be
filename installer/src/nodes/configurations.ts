/** @file Tells an operator before an upgrade how the new runtime treats the configurations of this host's nodes. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { isHyperSyncError, LIMITS, readUserText, toUtf8 } from '@hypersync/base';
import { nodeServices, readUnitCommand } from '@hypersync/base/node-service';
import type { Launch } from '@hypersync/base/platform';
import type { TierManifest } from '@hypersync/manifest';
import { UNITS_ROOT } from '@hypersync/base/local-nodes';
import { hasSafeDefaults } from '@hypersync/manifest/builds';
import { NODE_SETTINGS } from '@hypersync/settings/node-setting-names';
import type { AffectedNode, SettingSources, UpgradeEffect } from '@hypersync/settings/safe-defaults';
import type { Context } from '../context.ts';
import { activeManifest } from '../installed.ts';
import type { LocalNode } from './data-directory.ts';

/** The effects of an upgrade on the configured nodes. */
export interface ConfigurationCheck {
  readonly effects: readonly (UpgradeEffect & { readonly node: string })[];
  /** Why some configurations could not be checked. */
  readonly unreadable: readonly string[];
}

/**
 * Checks the configurations of the running nodes and of the services.
 *
 * @param nodes What the nodes' data directories say.
 * @param nodeFile The configuration of a node whose process this user may not be able to inspect.
 */
export async function checkConfigurations(
  context: Context,
  target: TierManifest,
  nodes: readonly LocalNode[],
  nodeFile?: string,
): Promise<ConfigurationCheck> {
  const active = activeManifest(context);
  if (active === null || hasSafeDefaults(active.runtime) || !hasSafeDefaults(target.runtime))
    return { effects: [], unreadable: [] };
  const { effectsOfSafeDefaults } = await import('@hypersync/settings/safe-defaults');
  const usesPolicyFile = (name: string, dataDir: string | null): boolean =>
    !nodes.some(
      (node) => node.hasAdoptedSecurity && node.dataDir === (dataDir ?? `${context.store.root}/nodes/${name}`),
    );
  const found = new Map<string, AffectedNode>();
  const unreadable = new Set<string>();
  for (const launch of await launchesOf(context, nodeFile)) {
    try {
      const sources = sourcesOf(launch);
      const affected = effectsOfSafeDefaults(sources, usesPolicyFile);
      // A node can be found in several ways, and the first has the most facts.
      const key = `${affected.name} ${sources.file?.path}`;
      if (!found.has(key)) found.set(key, affected);
    } catch (thrown) {
      if (!isHyperSyncError(thrown)) throw thrown;
      unreadable.add(thrown.message);
    }
  }
  return {
    effects: [...found.values()].flatMap(({ name, effects }) => effects.map((effect) => ({ ...effect, node: name }))),
    unreadable: [...unreadable],
  };
}

/** Describes an effect and its step in one message. */
export function describeEffect({ node, stopsNode, problem, step }: ConfigurationCheck['effects'][number]): string {
  const consequence = stopsNode ? 'could not start with this release' : 'is affected by this release';
  return `node "${node}" ${consequence}. ${problem} ${step}`;
}

async function launchesOf({ environment, store: { root } }: Context, nodeFile?: string): Promise<readonly Launch[]> {
  const withFile = (
    file: string,
    words: readonly string[] = [],
    variables: Launch['variables'] = new Map(),
  ): Launch => ({
    words: [...words, '--config', file],
    variables,
    cwd: '/',
  });
  const services = (root === UNITS_ROOT ? nodeServices('') : []).map(({ unit, configurationFile }) => {
    const command = readUnitCommand('', 'hypersync', unit.slice('hypersync@'.length, -'.service'.length));
    return withFile(configurationFile, command?.words, command?.variables);
  });
  const running = (await environment.nodeLaunches?.(root)) ?? [];
  return [...running, ...services, ...(nodeFile === undefined ? [] : [withFile(nodeFile)])];
}

/** Collects the file, the variables and the flags as `hypersync serve` does. */
function sourcesOf({ words, variables, cwd }: Launch): SettingSources {
  const names = ['config', ...NODE_SETTINGS.map(({ name }) => name)];
  const options = Object.fromEntries(names.map((name) => [name, { type: 'string' } as const]));
  const { values } = parseArgs({ args: [...words], options, strict: false });
  const flags = Object.fromEntries(names.flatMap((name) => (name in values ? [[name, String(values[name])]] : [])));
  const home = variables.get('XDG_CONFIG_HOME') ?? `${variables.get('HOME') ?? ''}/.config`;
  const named =
    flags['config'] ||
    variables.get('CONSENSUS_CONFIG') ||
    [`${home}/hypersync/node.yaml`, '/etc/hypersync/node.yaml'].find((path) => existsSync(path));
  const path = named === undefined ? null : resolve(cwd, named);
  const file = path === null ? null : { path, bytes: toUtf8(readUserText(path, LIMITS.configBytes)) };
  return { file, environment: Object.fromEntries(variables), flags, cwd };
}
