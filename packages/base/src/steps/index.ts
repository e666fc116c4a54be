/**
 * @file Gives messages the commands that work where they are printed, as in `To renew it, ${steps().renewMember}.` The
 * commands depend on the site, which is the way in which the node is run. Errors are created deep inside every package,
 * so the site is a property of the process, which its program sets at the start, and not an argument.
 */
import type { HyperSyncError } from '../error.ts';
import { codes } from '../errors/codes.ts';
import { describeError, type ErrorCode } from '../errors/table.ts';
import { composeSteps, podSteps, withContainerSettings } from './containers.ts';
import { EMBEDDED_STEPS, enrolledSteps, PROCESS_STEPS, serviceSteps } from './hosts.ts';
import type { Site } from './site.ts';
import type { Steps } from './steps.ts';

export { LOST_ISSUER } from './hosts.ts';
export { findSite, type Site } from './site.ts';
export { adaptVendorAdvice } from './vendor.ts';

/** The last one is in force. The nodes of one process can stop in any order, so each use removes only itself. */
const uses = new Set<{ readonly lookUp: () => Site }>();
let found: Site | null = null;

/** Sets the site of this process, until the result is disposed of. It is looked up when a message first needs it. */
export function useSite(lookUp: () => Site): Disposable {
  const use = { lookUp };
  uses.add(use);
  found = null;
  return {
    [Symbol.dispose]() {
      uses.delete(use);
      found = null;
    },
  };
}

/** The site of a node that runs in an application's process. */
export const EMBEDDED_SITE: Site = { kind: 'process', isEmbedded: true };

/** Returns the site of this process. */
export const site = (): Site => (found ??= [...uses].at(-1)?.lookUp() ?? { kind: 'process' });

/** Returns the operator's steps for a site. */
export function steps(at: Site = site()): Steps {
  switch (at.kind) {
    case 'process':
      return at.isEmbedded === true ? EMBEDDED_STEPS : PROCESS_STEPS;
    case 'service':
      return serviceSteps(at.node, at.configuration);
    case 'enrolled':
      return enrolledSteps(at.node);
    case 'compose':
      return composeSteps(at.node);
    case 'pod':
      return podSteps(at.node, at.namespace);
  }
}

/** Whether this process runs under Compose or in a pod. */
export const isInContainer = (): boolean => site().kind === 'compose' || site().kind === 'pod';

/** Makes a sentence of a step. */
export const sentence = (step: string): string => `${step.charAt(0).toUpperCase()}${step.slice(1)}.`;

/** Replaces the installer's commands in advice that was written for a host, such as the hint of an error code. */
export function adaptCommands(advice: string): string {
  return steps().installer.reduce((text, [mention, replacement]) => text.replaceAll(mention, replacement), advice);
}

/** Like `adaptCommands`, for the installer's own advice, in which a flag without a command is the installer's too. */
export function adaptInstallerAdvice(advice: string): string {
  const { kind } = site();
  return kind === 'compose' || kind === 'pod' ? withContainerSettings(kind, adaptCommands(advice)) : advice;
}

/** Returns an error's hint for this site. The hints in the table of errors are for a node that was set up by hand. */
export function hintHere({ code, hint }: Pick<HyperSyncError, 'code' | 'hint'>): string {
  return (hint === describeError(code)?.hint ? ownHint(code, hint) : null) ?? adaptCommands(hint);
}

/** Returns the hint that replaces the table's hint at this site, or null if the table's hint applies. */
function ownHint(code: ErrorCode, usual: string): string | null {
  // An application's host does not show how its cluster was set up.
  if (code === codes.clientUnauthenticated && site().kind === 'process')
    return `${usual} To issue a certificate in a cluster from hypersync init, ${enrolledSteps('').issueClient}. In a cluster from hypersync certs, ${steps().issueClient}.`;
  if (code === codes.apiUnauthenticated || code === codes.clientUnauthenticated)
    return `${usual} To issue a certificate, ${steps().issueClient}.`;
  if (site().kind === 'process' || site().kind === 'service') return null;
  if (code === codes.invalidCredentials)
    return `Correct the file paths. To replace a node's certificate, ${steps().renewMember}.`;
  if (code === codes.nodeNotInCluster || code === codes.peerNotAMember)
    return `Use a member of the cluster. To make that node one, ${steps().admit}.`;
  return code === codes.nodeNotRunning ? `Use another node, and ${steps().inspect}.` : null;
}

/** Says how to replace a cluster that has lost its quorum with one from a backup. */
export function rebuildSteps(mechanism: string, members: number): string {
  const saveLocal = `${steps().hypersync('NAME')} snapshot save ${isInContainer() ? '- --local >FILE' : 'FILE --local'}`;
  return [
    'rebuild the cluster, which loses the writes that its backup lacks',
    `Under quorum or a Byzantine mechanism, first run ${saveLocal} for each running member that has its data, and take the newest file`,
    'Otherwise take the latest backup',
    'Check the file with hypersync snapshot verify FILE, and copy any data directories and data keys that are left',
    'Keep applications away until the last step, because the new cluster starts without a policy, and repeats fencing tokens until the restore',
    `Then ${steps().rebuild(mechanism, members)}`,
    'If you have a key backup, restore it with hypersync personal-data keys restore FILE --passphrase-file FILE',
    'Last, repeat the revocations, policy changes and erasures that came after the backup',
  ].join('. ');
}

/** Says what the operator of a node can do if too few members confirm a later epoch. */
export function unprovenEpochSteps(): string {
  return `If the others are down or out of its reach, bring them back. If hypersync members on a ready member shows that they have left, list only the present members in this node's peers setting, and restart it. If it reaches all present members and still does not catch up, copy its data directory. Then ${steps().rejoin({ forgets: true })}`;
}
