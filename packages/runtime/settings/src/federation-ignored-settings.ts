/**
 * @file Finds settings that were meant for a federation agent, but that the agent would not read. Other programs share
 * the file and the environment, so the rules are narrow. They are wider if the agent would otherwise lead alone.
 */
import { codes, HyperSyncError } from '@hypersync/base';
import { editDistance, type YamlKey } from '@hypersync/document-parser';
import { AGENT_SETTINGS, FORGE_SETTINGS, type FederationSetting } from './federation-setting-names.ts';
import type { SettingSources } from './sources.ts';

/** The settings of a federation agent, as far as the check needs them. */
export interface AgentConfiguration {
  readonly sources: SettingSources;
  /** The keys of the file that were not read. */
  readonly skipped: readonly YamlKey[];
  /** Whether the agent stands for election with neither a forge nor a cluster. */
  readonly isAlone: boolean;
  readonly isGiven: (key: string) => boolean;
}

/** The top-level key of the federation's settings in `bridge.runtime.yaml`. */
export const SECTION = 'consensus';

/** The keys that connect an agent to other agents. */
const COORDINATION_KEYS = /^(forge\.url|cluster\.(clients|node_config)|election_method)$/;
/** The keys whose names another program is unlikely to use. */
const DISTINCTIVE_KEYS =
  /^(cluster\.(clients|node_config)|election_method|preferred_leader|takeover_delay|lease_ttl|seal_file|handover\..+)$/;
/** The names that people guess for the variables of the forge's and the cluster's address. */
const GUESSED_VARIABLES =
  /^(BRH_(FORGE|CLUSTER|CLIENTS|NODE_CONFIG|DOMINION)|(FORGE|DOMINION)_(URL|ROOT|ADDR|DOMINION|FORGE))/;

const AGENT_VARIABLES = [
  ...AGENT_SETTINGS.map(({ variable }) => variable),
  'BRH_CONFIG',
  'BRH_DEPLOY_TOKEN',
  'DOMINION_SEAL',
];
const KNOWN_VARIABLES = new Set([...AGENT_VARIABLES, ...FORGE_SETTINGS.map(({ variable }) => variable)]);

/**
 * Refuses settings that the agent would silently ignore.
 * @throws HS-1007 for a misplaced key, a misspelled section or a misspelled variable.
 */
export function refuseIgnoredSettings(configuration: AgentConfiguration): void {
  refuseMisplacedKeys(configuration);
  refuseMisspelledVariables(configuration);
}

function refuseMisplacedKeys({ sources, skipped, isAlone, isGiven }: AgentConfiguration): void {
  // The section is skipped only if it is empty, which suggests that its keys have lost their indentation.
  const isSectionEmpty = skipped.some(({ path }) => path.length === 1 && path[0] === SECTION);
  const isMeant = (name: string, { key, variable }: FederationSetting): boolean => {
    if (name === simplified(variable)) return true;
    const suffix = `.${simplified(key)}`;
    if (!`.${name}`.endsWith(suffix)) return false;
    if (isAlone && COORDINATION_KEYS.test(key)) return true;
    const parent = name.slice(0, -suffix.length);
    if (parent === '') return isSectionEmpty || DISTINCTIVE_KEYS.test(key);
    return resembles(parent, SECTION) || (/(^|\.)(consensus|federation)$/.test(parent) && DISTINCTIVE_KEYS.test(key));
  };
  const unset = AGENT_SETTINGS.filter(({ key }) => !isGiven(key));
  for (const { path, line, column } of skipped) {
    const name = path.join('.');
    const source = `${sources.file?.path}:${line}:${column}`;
    if (name !== SECTION && simplified(name) === SECTION)
      throw ignored(source, `The section ${JSON.stringify(name)}`, `Rename it to ${SECTION}.`);
    const meant = unset.find((setting) => isMeant(simplified(name), setting));
    if (meant === undefined) continue;
    const fix = `Put ${meant.key} into the top-level section ${SECTION}, and check its spelling and the indentation.`;
    const otherwise = 'If the key belongs to another program, give the agent a file of its own with --config.';
    throw ignored(source, `The key ${JSON.stringify(name)}`, `${fix} ${otherwise}`);
  }
}

function refuseMisspelledVariables({ sources: { environment }, isAlone }: AgentConfiguration): void {
  const isSet = (name: string): boolean => (environment[name] ?? '') !== '';
  for (const name of Object.keys(environment)) {
    if (KNOWN_VARIABLES.has(name) || !isSet(name)) continue;
    const upper = name.toUpperCase();
    // Without the prefix, names such as DB_LOG_LEVEL would resemble an agent's.
    if (!/^(BRH|BHR|FORGE|DOMINION)_/.test(upper) && !resembles(upper, 'FORGE_DOMINION_ROOT')) continue;
    const meant = AGENT_VARIABLES.find((known) => !isSet(known) && resembles(upper, known));
    if (meant !== undefined) throw ignored(name, 'The variable', `Rename it to ${meant}, or unset it.`);
    if (isAlone && GUESSED_VARIABLES.test(upper))
      throw ignored(
        name,
        'The variable',
        'Use FORGE_DOMINION_ROOT, BRH_CLUSTER_CLIENTS or BRH_CLUSTER_CONFIG instead.',
      );
  }
}

/** Removes the differences between `node_id`, `node-id` and `nodeId`. */
function simplified(name: string): string {
  return name.toLowerCase().replaceAll(/[\s_-]/g, '');
}

function resembles(name: string, known: string): boolean {
  const edits = known.length < SECTION.length ? 1 : 2;
  return Math.abs(name.length - known.length) <= edits && editDistance(name, known) <= edits;
}

function ignored(source: string, what: string, hint: string): HyperSyncError {
  const message = `${source}: ${what} seems to be meant for the agent, which would ignore it.`;
  return new HyperSyncError(codes.invalidConfiguration, message, { hint, details: { source } });
}
