/** @file Decides from a federation agent's options how the agent takes part in the election. */
import { codes, HyperSyncError } from '@hypersync/base';
import { pickOptions } from '@hypersync/base/options';
import { CONSENSUS_LEASE_OPTIONS, ConsensusLeaseElection } from '../election/consensus-lease.ts';
import type { Election, ElectionOptions } from '../election/election.ts';
import { HIGHEST_EPOCH_OPTIONS, HighestEpochElection } from '../election/highest-epoch.ts';
import { NAME_PATTERN, type ElectionMethod } from '../protocol/messages.ts';
import { Observer } from './observer.ts';
import type { AgentOptions } from './options.ts';
import type { AgentMode } from './status.ts';

/** An agent's election method, its mode, and whether it talks to a forge. */
export interface Participation {
  readonly method: ElectionMethod;
  readonly mode: AgentMode;
  readonly usesForge: boolean;
}

/**
 * Checks the options, and derives how the agent takes part.
 * @throws HS-1007 for an invalid name or a missing cluster, and HS-2500 for a forge without a federation secret.
 */
export function participationOf(options: AgentOptions): Participation {
  const { client, forge, consensusEnabled = true, heartbeatEnabled = true } = options;
  const { method = client === undefined ? 'highest-epoch' : 'consensus-lease' } = options;
  checkName('nodeId', options.nodeId);
  checkName('environment', options.environment);
  if (forge !== undefined && options.seals === undefined)
    throw new HyperSyncError(codes.sealMissing, 'A forge is configured, but there is no seal to sign messages with.');
  if (method === 'highest-epoch' && client !== undefined)
    throw new HyperSyncError(codes.invalidConfiguration, 'The method highest-epoch would ignore the option client.');
  if (method === 'consensus-lease' && options.selfElection === true)
    throw new HyperSyncError(codes.invalidConfiguration, 'An agent cannot elect itself with consensus-lease.', {
      hint: 'Turn self-election off, which is BRH_SELF_ELECTION=false for the command.',
    });
  const hasForge = forge !== undefined;
  if (!consensusEnabled) return { method, mode: 'observer', usesForge: hasForge };
  if (method === 'highest-epoch') {
    if (!hasForge) return { method, mode: 'alone', usesForge: false };
    return { method, mode: heartbeatEnabled ? 'candidate' : 'observer', usesForge: true };
  }
  if (client === undefined)
    throw new HyperSyncError(codes.invalidConfiguration, 'The method consensus-lease requires the option client.');
  return { method, mode: 'candidate', usesForge: hasForge && heartbeatEnabled };
}

/** Creates the election for the method and mode. The caller starts it. */
export function createElection(
  { method, mode }: Participation,
  options: AgentOptions,
  deps: Pick<ElectionOptions, 'role' | 'address' | 'workload'> & { readonly forge: ElectionOptions['forge'] },
): Election {
  const settings = { ...options, ...deps };
  if (mode === 'observer') {
    options.log?.('warn', 'Consensus or heartbeats are turned off, so this agent stays a witness.');
    return new Observer(method, settings);
  }
  if (method === 'highest-epoch') return new HighestEpochElection(pickOptions(settings, HIGHEST_EPOCH_OPTIONS));
  return new ConsensusLeaseElection(pickOptions({ ...settings, client: options.client! }, CONSENSUS_LEASE_OPTIONS));
}

function checkName(option: string, name: unknown): void {
  if (typeof name === 'string' && NAME_PATTERN.test(name)) return;
  throw new HyperSyncError(
    codes.invalidConfiguration,
    `The option ${option} must have 1 to 128 characters of A-Z a-z 0-9 . _ -, and start with a letter or digit.`,
  );
}
