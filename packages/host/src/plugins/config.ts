import { codes, HyperSyncError } from '@hypersync/base';
import { BorderWriter, decodeProblems, encodeConfig } from '@hypersync/interface';
import type { AdmittedPlugin } from './admission.ts';
import type { Realm } from '../sandbox/plugin-worker.ts';

/** What the configuration of a mechanism consists of. */
export type PlainConfig = Readonly<Record<string, string | number | boolean>>;

/** Throws HS-2015 for a value that no configuration file could hold. */
export function plainConfig(config: Readonly<Record<string, unknown>>): PlainConfig {
  for (const [key, value] of Object.entries(config)) {
    if (typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value)) continue;
    throw new HyperSyncError(
      codes.invalidMechanismConfig,
      `The configuration has a ${typeof value} under ${key}, which is no plain value.`,
    );
  }
  return config as PlainConfig;
}

/** Asks the plugin itself. Throws HS-2015 with every key that it refuses. */
export async function checkConfig(
  plugin: AdmittedPlugin,
  realm: Realm,
  config: PlainConfig,
  nodes: number,
): Promise<void> {
  const writer = new BorderWriter(1024 * 1024);
  encodeConfig(writer, config, nodes);
  const problems = decodeProblems(await realm.call('validateConfig', writer.written()));
  if (problems.length === 0) return;
  const lines = problems.map(({ key, allowed, reason }) => `${key}: allowed is ${allowed} (${reason})`);
  throw new HyperSyncError(
    codes.invalidMechanismConfig,
    `${plugin.id} refuses its configuration. ${lines.join('; ')}.`,
    {
      details: { mechanism: plugin.id, problems },
    },
  );
}
