import { dirname, resolve } from 'node:path';
import { codes, HyperSyncError, readUserText, toUtf8 } from '@hypersync/base';
import { serviceOf } from '@hypersync/base/node-service';
import { parseYaml } from '@hypersync/manifest';
import { CONFIG_LIMITS } from '../config-values.ts';
import type { Context } from '../context.ts';
import type { NodePaths } from './journal.ts';

/**
 * Finds a node's data directory as `hypersync serve` does. Only two keys of the file are read, because it may have
 * settings that are newer than this installer.
 * @throws HS-1007 if neither the directory nor the node's name is given.
 */
export function nodePathsOf({ environment, store }: Context, file: string, dataDirFlag: string | null): NodePaths {
  const { cwd, env } = environment;
  const nodeFile = resolve(cwd, file);
  const bytes = toUtf8(readUserText(nodeFile, CONFIG_LIMITS.maxBytes));
  const document = parseYaml(bytes, { ...CONFIG_LIMITS, maxDepth: 16, source: nodeFile });
  const setting = (key: string): string | null => {
    const value = fieldOf(fieldOf(document, 'consensus'), key);
    return typeof value === 'string' || typeof value === 'number' ? String(value) : null;
  };
  const given = dataDirFlag ?? (env['CONSENSUS_DATA_DIR'] || null);
  if (given !== null) return { nodeFile, dataDir: resolve(cwd, given) };
  const ofService = serviceOf(nodeFile)?.dataDir ?? null;
  if (ofService !== null) return { nodeFile, dataDir: ofService };
  const configured = setting('data_dir');
  if (configured !== null) return { nodeFile, dataDir: resolve(dirname(nodeFile), configured) };
  const id = env['CONSENSUS_NODE_ID'] || setting('node_id');
  if (id !== null) return { nodeFile, dataDir: `${store.root}/nodes/${id}` };
  throw new HyperSyncError(codes.invalidConfiguration, `${nodeFile} sets neither data_dir nor node_id.`, {
    hint: 'Pass the configuration file of a node with --node, and its data directory with --data-dir.',
  });
}

function fieldOf(value: unknown, key: string): unknown {
  return typeof value === 'object' && value !== null ? Reflect.get(value, key) : undefined;
}
