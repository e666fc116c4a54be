import type { FederationSetting } from '@hypersync/settings/federation-setting-names';
import type { Command } from 'commander';

const PLACEHOLDERS = {
  text: 'value',
  file: 'path',
  url: 'url',
  number: 'number',
  seconds: 'duration',
  switch: 'true|false',
};

/** Adds `--config` and a flag for each of the settings. */
export function withSettings(command: Command, settings: readonly FederationSetting[]): Command {
  command.option('--config <file>', 'YAML configuration file (BRH_CONFIG; default: ./bridge.runtime.yaml)');
  for (const { name, variable, kind, summary } of settings)
    command.option(`--${name} <${PLACEHOLDERS[kind]}>`, `${summary} (${variable})`);
  return command;
}
