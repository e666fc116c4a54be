/**
 * @file Finds where a node that runs as the service `hypersync@NAME` keeps its data. The unit overrides `data_dir` and
 * `cluster_file`, so the configuration file alone does not tell.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { isReadable, namesIn, readUnitCommand } from './unit-file.ts';

export { readUnitCommand };

export interface NodeService {
  readonly unit: string;
  readonly configurationFile: string;
  /** Null if the unit leaves it to the configuration file. */
  readonly dataDir: string | null;
  /** Null if the unit leaves it to the configuration file. */
  readonly clusterFile: string | null;
}

/**
 * Returns the service that runs with this configuration file, or null if there is none.
 * @param systemRoot What precedes each absolute path; empty except in tests.
 */
export function serviceOf(file: string, systemRoot = ''): NodeService | null {
  if (!existsSync(file)) return null;
  const real = realpathSync(file);
  return nodeServices(systemRoot).find(({ configurationFile }) => realpathSync(configurationFile) === real) ?? null;
}

/** Returns a service whose configuration file has the same content as this one, or null if there is none. */
export function serviceWithCopyOf(file: string, systemRoot = ''): NodeService | null {
  const isCopy = ({ configurationFile: other }: NodeService): boolean =>
    isReadable(other) && statSync(other).size === statSync(file).size && readFileSync(other).equals(readFileSync(file));
  return nodeServices(systemRoot).find(isCopy) ?? null;
}

/** Lists the instances that are enabled or have been started. Having the unit's template makes no node a service. */
export function nodeServices(systemRoot: string): readonly NodeService[] {
  const enabled = namesIn(`${systemRoot}/etc/systemd/system/multi-user.target.wants`).flatMap(
    (name) => /^hypersync@(.+)\.service$/.exec(name)?.[1] ?? [],
  );
  const started = namesIn(`${systemRoot}/var/lib/hypersync-nodes`);
  return [...new Set([...enabled, ...started])]
    .map((name) => describeService(systemRoot, name))
    .filter(({ configurationFile }) => existsSync(configurationFile));
}

function describeService(systemRoot: string, name: string): NodeService {
  const unit = `hypersync@${name}.service`;
  const configurationFile = `${systemRoot}/etc/hypersync/${name}/node.yaml`;
  const command = readUnitCommand(systemRoot, 'hypersync', name);
  if (command === null) {
    // The unit is masked or uninstalled, and its data is still there.
    const clusterFile = `${systemRoot}/var/lib/hypersync-clusters/${name}/cluster.json`;
    const dataDir = `${systemRoot}/var/lib/hypersync-nodes/${name}`;
    return { unit, configurationFile, dataDir, clusterFile: existsSync(clusterFile) ? clusterFile : null };
  }

  const { words, variables } = command;
  const setting = (flag: string, variable: string): string | null => {
    const joined = words.flatMap((word, i) => (word === flag ? [`${flag}=${words[i + 1]}`] : [word]));
    const value = joined.findLast((word) => word.startsWith(`${flag}=`))?.slice(flag.length + 1);
    const given = value ?? variables.get(variable) ?? '';
    if (given === '') return null;
    return given.startsWith('/') ? `${systemRoot}${given}` : given;
  };
  return {
    unit,
    configurationFile: setting('--config', 'CONSENSUS_CONFIG') ?? configurationFile,
    dataDir: setting('--data-dir', 'CONSENSUS_DATA_DIR'),
    clusterFile: setting('--cluster-file', 'CONSENSUS_CLUSTER_FILE'),
  };
}
