import { codes, HyperSyncError, type JsonValue } from '@hypersync/base';
import { NODE_VALIDATORS } from './generated/node-validators.mjs';
import type { NodeConfigurationFile } from './node-configuration-file.ts';
import { LayeredSettings, READERS, type Override } from './layered-settings.ts';
import { NODE_SETTINGS } from './node-setting-names.ts';
import type { SettingSources } from './sources.ts';

/** The message does not repeat the value, because a URL may contain a password. */
const INVALID_TRACES_ENDPOINT = {
  message: 'is not an http or https URL.',
  fix: 'Set traces_endpoint to a URL such as http://127.0.0.1:4318/v1/traces.',
};

/** The validated settings of a node. */
export class NodeSettings extends LayeredSettings {
  readonly document: NodeConfigurationFile;

  /**
   * @throws HS-1104 or HS-1008 for malformed or oversized YAML, and HS-1007 (HS-1002 for a flag) for an invalid
   * setting.
   */
  constructor(sources: SettingSources) {
    super(sources, overrides());
    if (this.isEmpty) throw missingConfiguration();
    this.document = this.validated(NODE_VALIDATORS['node-configuration'], (path) =>
      path.at(-1) === 'traces_endpoint' ? INVALID_TRACES_ENDPOINT : null,
    ) as NodeConfigurationFile;
    const { traces_endpoint: endpoint } = this.document.consensus;
    if (endpoint !== undefined && !URL.canParse(endpoint))
      throw this.errorAt(['consensus', 'traces_endpoint'], INVALID_TRACES_ENDPOINT);
  }
}

/** Returns the environment variable of a setting. */
export function variableOf(name: string): string {
  return `CONSENSUS_${name.toUpperCase().replaceAll('-', '_')}`;
}

function overrides(): readonly Override[] {
  return NODE_SETTINGS.map(({ name, path, kind }) => ({
    name,
    variable: variableOf(name),
    path,
    read: kind === 'members' ? readMembers : READERS[kind],
  }));
}

function readMembers(text: string): JsonValue {
  return text.split(',').map((member) => {
    const [, id, address = ''] = /^(?:([^=]*)=)?(.*)$/s.exec(member.trim()) ?? [];
    if (id === undefined) return address.includes(':') ? { address } : { id: address };
    return { id, address };
  });
}

function missingConfiguration(): HyperSyncError {
  return new HyperSyncError(
    codes.invalidConfiguration,
    'No node configuration was given, and none was found in the default locations.',
    {
      hint: 'Create one for each node with hypersync certs --nodes a=host:port,b=host:port,c=host:port, then run hypersync serve --config FILE. To try a cluster without configuration, run hypersync demo.',
    },
  );
}
