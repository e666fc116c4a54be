/** @file The node settings that match the schema, but that a node cannot honor. */
import { codes, HyperSyncError } from '@hypersync/base';
import { nearestOf } from '@hypersync/document-parser';
import { milliseconds } from './duration.ts';
import { NODE_SETTINGS } from './node-setting-names.ts';
import { variableOf, type NodeSettings } from './node-settings.ts';
import type { SettingSources } from './sources.ts';

const VARIABLES = ['CONSENSUS_CONFIG', ...NODE_SETTINGS.map(({ name }) => variableOf(name))];

/** The variables that Kubernetes sets in every pod for a Service whose name starts with "consensus". */
const SERVICE_LINK = /_(SERVICE_HOST|SERVICE_PORT\w*|PORT|PORT_\d+_\w+)$/;

/** Returns an error for each such setting. The error's hint says how to correct the configuration. */
export function refusedSettings(settings: NodeSettings, { environment }: SettingSources): readonly HyperSyncError[] {
  const { refound, security, protocol, fault_tolerance: faults } = settings.document.consensus;
  const errors = unknownVariables(environment);
  const refuse = (key: string, message: string, fix: string): void =>
    void errors.push(settings.errorAt(['consensus', ...key.split('.')], { message, fix }));
  if (refound === true)
    refuse(
      'refound',
      'is true, but members that have lost their data never replace their cluster by themselves.',
      'Remove refound. To start afresh, run hypersync wipe --force --forget-cluster on every member.',
    );
  if (security.explicit_policy === false)
    refuse(
      'security.explicit_policy',
      'is false, but every node refuses a policy that grants access by omission.',
      'Remove explicit_policy, and set unlisted in the policy.',
    );
  const durations = {
    'protocol.timeout': protocol.timeout,
    'fault_tolerance.heartbeat_interval': faults.heartbeat_interval,
  };
  for (const [key, duration] of Object.entries(durations))
    if (milliseconds(duration) === 0)
      refuse(key, `is ${duration}; it must be at least 1ms.`, 'Leave it out to use the default.');
  return errors;
}

function unknownVariables(environment: SettingSources['environment']): HyperSyncError[] {
  const isUnknown = (name: string): boolean =>
    name.startsWith('CONSENSUS_') && !VARIABLES.includes(name) && !SERVICE_LINK.test(name);
  return Object.keys(environment)
    .filter((name) => isUnknown(name) && (environment[name] ?? '') !== '')
    .map((name) => {
      const nearest = nearestOf(name, VARIABLES);
      return new HyperSyncError(codes.invalidConfiguration, `The variable ${name} is not a setting of a node.`, {
        hint: nearest === null ? 'Unset it.' : `Rename it to ${nearest}, or unset it.`,
        details: { source: name },
      });
    });
}
