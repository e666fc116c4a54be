/** @file Switches a cluster to the newest version of its application's rules, once every member has it. */
import { isDeepStrictEqual } from 'node:util';
import { codes, errorFrom, HyperSyncError, parseJson, toUtf8 } from '@hypersync/base';
import type { Backoff } from '@hypersync/base/backoff';
import {
  applicationBuildOf,
  isApplicationBuild,
  sharedApplicationRecord,
  type ApplicationBuild,
  type StateMachine,
} from '@hypersync/state';
import { applicationOf } from '../epoch/features.ts';
import type { Node } from '../node/node.ts';
import { isAsker, repeatInStep } from './own-changes.ts';

/** The call that asks for a member's `ApplicationBuild`, as JSON. */
const TOPIC = 'application-build';
const MAX_REPLY_BYTES = 4096;
const CHECKS: Backoff = { firstMs: 1000, maxMs: 64_000 };

/** Follows the members' code until the result is disposed of. It contacts nobody while this code has nothing new. */
export function followApplication(node: Node, machine: StateMachine): Disposable {
  const opened = new DisposableStack();
  const build = applicationBuildOf(machine);
  opened.defer(node.peerCalls.serve(TOPIC, async () => toUtf8(JSON.stringify(build))));
  opened.use(repeatInStep(CHECKS, () => switchIfShared(node, machine, build)));
  return opened;
}

/** Resolves to false if all members have something new, and the switch fails. */
async function switchIfShared(node: Node, machine: StateMachine, own: ApplicationBuild): Promise<boolean> {
  const mayAsk = (): boolean => node.isReady && isAsker(node);
  if (!node.isMember) return true;
  const { epoch } = node;
  const current = applicationOf(epoch, machine);
  if (current === null || isDeepStrictEqual(sharedApplicationRecord(current, [own]), current) || !mayAsk()) return true;
  const others = await Promise.all(node.member.peers.map((peer) => buildOf(node, peer)));
  if (!others.every((build) => build !== null) || !mayAsk()) return true;
  const application = sharedApplicationRecord(current, [own, ...others]);
  if (isDeepStrictEqual(application, current)) return true;

  const { mechanism, number: fromEpoch } = epoch;
  try {
    await node.migration.start({ mechanism, application }, { fromEpoch });
    return true;
  } catch (thrown) {
    const error = errorFrom(thrown);
    // Another change has come first, or the node has stopped.
    if (node.ended !== null || node.epoch.number > fromEpoch || error.code === codes.migrationSuperseded) return true;
    const message = `The cluster could not switch to version ${application.version} of the application's rules. ${error.message}`;
    const failure = new HyperSyncError(error.code, message, { hint: error.hint, cause: error });
    node.emit({ type: 'migration-failed', node: node.id, to: mechanism, error: failure });
    return false;
  }
}

/** Returns null if a member does not say what its code offers. */
async function buildOf(node: Node, peer: string): Promise<ApplicationBuild | null> {
  try {
    const reply = await node.peerCalls.call(peer, TOPIC, new Uint8Array());
    const build = parseJson(reply, { maxBytes: MAX_REPLY_BYTES, maxDepth: 2, source: `The reply of "${peer}"` });
    return isApplicationBuild(build) ? build : null;
  } catch {
    // Any failure means that the member is not known to have the new code, so the cluster waits.
    return null;
  }
}
