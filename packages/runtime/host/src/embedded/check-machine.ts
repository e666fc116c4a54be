import { isAsyncFunction, isGeneratorFunction } from 'node:util/types';
import { codes, HyperSyncError } from '@hypersync/base';
import { isApplicationBuild, type StateMachine } from '@hypersync/state';

const REQUIRED = ['apply', 'read', 'snapshot', 'restore'] as const;
/** The node does not wait for these methods, so it would go on before they have finished. */
const SYNCHRONOUS = [...REQUIRED, 'entries', 'load', 'outgrows', 'snapshotChunks'] as const;

/** @throws HS-2406 if a method of an application's state machine is missing, or would not be used as it is written. */
export function checkStateMachine(machine: StateMachine): void {
  const methodOf = (name: keyof StateMachine): unknown => Reflect.get(Object(machine) as object, name);
  const refusal = (problem: string, hint: string): HyperSyncError =>
    new HyperSyncError(codes.invalidArgument, `The state machine ${problem}.`, { hint });
  const missing = REQUIRED.find((name) => typeof methodOf(name) !== 'function');
  if (missing !== undefined) throw refusal(`has no method ${missing}`, `It needs ${REQUIRED.join(', ')}.`);
  if ((methodOf('snapshotChunks') === undefined) !== (methodOf('restoreChunks') === undefined))
    throw refusal('has only one of snapshotChunks and restoreChunks', 'Give it both methods, or neither.');
  if (isGeneratorFunction(methodOf('snapshotChunks')))
    throw refusal(
      'has a generator as snapshotChunks, whose body would run only after later commands',
      'Return an array, or pass the present state to a generator.',
    );
  const deferred = SYNCHRONOUS.find((name) => isAsyncFunction(methodOf(name)));
  if (deferred !== undefined) throw refusal(`has an async method ${deferred}`, 'Make the method synchronous.');
  const { applicationName: name, ruleVersions: versions = [1] } = machine;
  if (!isApplicationBuild({ name, versions: [1] }))
    throw refusal('has an invalid applicationName', 'Use a string of 1 to 128 characters.');
  if (!isApplicationBuild({ versions }))
    throw refusal('has invalid ruleVersions', 'Use an array of 1 to 64 positive integers, such as [1, 2].');
}
