/** @file Tells how a runtime with the capability `safe-defaults` affects a node that has run without it. */
import { isHyperSyncError, LIMITS, readUserText, type HyperSyncError } from '@hypersync/base';
import { parseAccessPolicyFile } from './access-policy-file.ts';
import { isApiOpen } from './node-defaults.ts';
import { NodeSettings } from './node-settings.ts';
import { requireConfinement } from './policy-mistakes.ts';
import { refusedSettings } from './refused-settings.ts';
import type { SettingSources } from './sources.ts';

export type { SettingSources };

/** What the upgrade changes for a node, and the step that its operator must take first. */
export interface UpgradeEffect {
  /** Whether the node could not start. Otherwise it runs, but some of its callers may fail. */
  readonly stopsNode: boolean;
  readonly problem: string;
  readonly step: string;
}

/** The node that a configuration describes, and the effects on it. */
export interface AffectedNode {
  readonly name: string;
  readonly effects: readonly UpgradeEffect[];
}

/**
 * Lists the effects on a node.
 *
 * @param usesPolicyFile Whether the node with this name and configured data directory enforces its own policy file.
 * @throws The errors of reading the configuration and the policy.
 */
export function effectsOfSafeDefaults(
  sources: SettingSources,
  usesPolicyFile: (name: string, dataDir: string | null) => boolean,
): AffectedNode {
  const settings = new NodeSettings(sources);
  const { consensus } = settings.document;
  const { node_id: name, data_dir: given, api_address: api, security } = consensus;
  const refusals = [...refusedSettings(settings, sources)];
  const dataDir = given === undefined ? null : settings.absolute(['consensus', 'data_dir'], given);
  if (security.access_policy_file !== undefined && usesPolicyFile(name, dataDir)) {
    const path = settings.absolute(['consensus', 'security', 'access_policy_file'], security.access_policy_file);
    refusals.push(...policyRefusals(path));
  }
  const effects = refusals.map(({ message, hint }) => ({ stopsNode: true, problem: message, step: hint }));
  const wasOpen = api !== undefined && isApiOpen({ ...consensus, security: { ...security, open_api: true } });
  if (wasOpen && !isApiOpen(consensus))
    effects.push({
      stopsNode: false,
      problem: `${settings.originOf(['consensus', 'api_address'])}: The REST API at ${api} is open, and will require HTTPS and credentials.`,
      step: 'Before the upgrade, set security.api_tokens_file, which may be empty, restart the node, and give its callers and probes HTTPS and credentials. To keep it open for a trial, set security.open_api: true before the first start with the new release.',
    });
  return { name, effects };
}

function policyRefusals(path: string): readonly HyperSyncError[] {
  const file = parseAccessPolicyFile(readUserText(path, LIMITS.configBytes), path);
  try {
    requireConfinement(file, path);
    return [];
  } catch (thrown) {
    if (!isHyperSyncError(thrown)) throw thrown;
    return [thrown];
  }
}
