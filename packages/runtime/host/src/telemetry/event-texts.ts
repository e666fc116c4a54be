import { isNativeError } from 'node:util/types';
import { codes, redact } from '@hypersync/base';
import { describeConviction } from '../epoch/convictions.ts';
import type { NodeEvent } from '../epoch/node-event.ts';
import { isConnectionRefused } from '../primitives/link-problems.ts';
import type { EventDescription } from './event-description.ts';
import { describeIdentityChange } from './identity-texts.ts';

export type { EventDescription } from './event-description.ts';

type DescribableEvent = Exclude<NodeEvent, { type: 'decision' }>;

/** Describes any event but a decision, with an ID, a level, a one-line text and structured facts. */
export function describeEvent(event: DescribableEvent): EventDescription {
  switch (event.type) {
    case 'leader': {
      const { leader, term } = event;
      return {
        id: 'leader.changed',
        level: 'info',
        text: `Node "${leader}" is the leader in term ${term}`,
        facts: { leader, term },
      };
    }
    case 'epoch':
      return describeEpoch(event);
    case 'convicted':
    case 'slashed':
      return describePunishment(event);
    case 'sealed':
      return describeEnd(event.end.position.epoch);
    case 'certificate':
      return describeCertificate(event);
    case 'peer':
      return describePeer(event);
    case 'identity':
      return describeIdentityChange(event.identity);
    case 'stranger': {
      const text = `Node "${event.peer}" has a different configuration for this epoch; its messages are ignored`;
      return { id: 'peer.stranger', level: 'error', text, facts: { peer: event.peer } };
    }
    case 'forgetful': {
      const text = `Node "${event.peer}" rejoined without its data for this epoch, or with an old copy of it; its messages are ignored`;
      return { id: 'peer.forgetful', level: 'error', text, facts: { peer: event.peer } };
    }
    case 'evidence': {
      const { culprit, kind, provable } = event.report;
      const text = `Node "${culprit}" ${provable ? 'provably violated' : 'is suspected of violating'} the protocol: ${kind}`;
      return { id: 'member.misbehaved', level: 'warn', text, facts: { member: culprit, kind, provable } };
    }
    case 'membership':
      return describeMembership(event);
    case 'lookup-failed': {
      const { code, message } = event.error;
      return { id: 'discovery.failed', level: 'warn', text: `${code}: ${message}`, facts: { code } };
    }
    case 'node-failed':
      return describeFailure(event);
    case 'migration-failed':
      return describeFailedMigration(event);
    case 'data-saved':
      return describeSavedData(event);
    case 'backup-saved':
      return describeBackup(event);
    case 'state-transfer':
      return event.isFinished ? STATE_FETCHED : STATE_FETCHING;
    case 'state-damaged':
      return describeDamage(event);
    case 'state-repaired':
      return describeRepair(event);
    case 'upgrade':
      return describeUpgrade(event);
    case 'readiness':
    case 'slow-sync':
    case 'disk-space':
      return describeHealth(event);
    case 'log-cut':
      return describeTruncation(event);
    case 'node-restarted':
      return { id: 'node.restarted', level: 'info', text: 'The mechanism was restarted', facts: {} };
  }
}

const STATE_FETCHING: EventDescription = {
  id: 'state.fetching',
  level: 'info',
  text: 'The node is fetching a checkpoint from its peers',
  facts: {},
};
const STATE_FETCHED: EventDescription = {
  id: 'state.fetched',
  level: 'info',
  text: 'The node has loaded the checkpoint',
  facts: {},
};

function describeEnd(epoch: number): EventDescription {
  return { id: 'epoch.ended', level: 'info', text: `Epoch ${epoch} has ended`, facts: { epoch } };
}

function describePunishment(event: Extract<NodeEvent, { type: 'convicted' | 'slashed' }>): EventDescription {
  if (event.type === 'convicted') {
    const { conviction, proofSha256 } = event;
    const text = `The members have expelled ${describeConviction(conviction)}`;
    return { id: 'member.convicted', level: 'warn', text, facts: { ...conviction, proofSha256 } };
  }
  const { member, epoch, amount } = event;
  const text = `Node "${member}" has lost a stake of ${amount} for its conviction in epoch ${epoch}`;
  return { id: 'stake.slashed', level: 'warn', text, facts: { member, epoch, amount } };
}

function describeEpoch({
  epoch,
  mechanism,
  members,
  convictions = [],
}: Extract<NodeEvent, { type: 'epoch' }>): EventDescription {
  const description = {
    id: 'epoch.began',
    level: 'info',
    text: `Epoch ${epoch} started with mechanism "${mechanism}"`,
    facts: { epoch, mechanism, ...(members && { members: members.map((one) => ({ ...one })) }) },
  } as const;
  if (convictions.length === 0) return description;
  const text = `${description.text}; earlier convictions: ${convictions.map(describeConviction).join('; ')}`;
  return { ...description, text, facts: { ...description.facts, convictions: convictions.map((one) => ({ ...one })) } };
}

function describeMembership(event: Extract<NodeEvent, { type: 'membership' }>): EventDescription {
  const members = event.membership.voters.map(({ id }) => id);
  return {
    id: 'members.changed',
    level: 'info',
    text: `The members are now: ${members.join(', ')}`,
    facts: { members },
  };
}

function describeFailedMigration({ to, error }: Extract<NodeEvent, { type: 'migration-failed' }>): EventDescription {
  const text = `The migration to ${to} did not complete. ${error.code}: ${error.message}`;
  return { id: 'migration.failed', level: 'warn', text, facts: { code: error.code, to } };
}

function describeCertificate({ certificate }: Extract<NodeEvent, { type: 'certificate' }>): EventDescription {
  const { epoch, confidence, signatures } = certificate;
  const who = signatures.map(({ member }) => member).join(', ');
  const text = `Epoch ${epoch} is certified with confidence "${confidence}"; signers: ${who}`;
  // Include the whole certificate, so that the audit log entry serves as proof.
  return { id: 'epoch.certified', level: 'info', text, facts: certificate as unknown as EventDescription['facts'] };
}

const MAX_STACK_LENGTH = 2000;
/** The failures whose line in the log says what to do. */
const WITH_STEPS: ReadonlySet<string> = new Set([
  codes.storageCorrupt,
  codes.invariantBroken,
  codes.applicationFailed,
  codes.applicationMismatch,
]);

function describeFailure({
  error: { code, message, hint, details, cause },
}: Extract<NodeEvent, { type: 'node-failed' }>): EventDescription {
  // A planned removal has the same ID, because programs recognize it by that and the code.
  if (code === codes.nodeNotInCluster && details['planned'] === true)
    return { id: 'node.failed', level: 'info', text: `${code}: ${message} It can now be stopped.`, facts: { code } };
  const steps = WITH_STEPS.has(code) ? ` ${hint}` : '';
  const stack = code === codes.applicationFailed && isNativeError(cause) ? cause.stack : undefined;
  const facts = { code, ...(stack !== undefined && { stack: redact(stack.slice(0, MAX_STACK_LENGTH)) }) };
  return { id: 'node.failed', level: 'error', text: `${code}: ${message}${steps}`, facts };
}

function describeDamage({
  finding: { kind, file, problem },
}: Extract<NodeEvent, { type: 'state-damaged' }>): EventDescription {
  return { id: 'state.damaged', level: 'error', text: problem, facts: { kind, file } };
}

function describeRepair({
  finding: { kind, file },
  seconds,
}: Extract<NodeEvent, { type: 'state-repaired' }>): EventDescription {
  const what =
    file === null ? 'The state agrees with that of the other members again' : `The damage to ${file} is repaired`;
  return { id: 'state.repaired', level: 'warn', text: `${what}, after ${seconds} s`, facts: { kind, file, seconds } };
}

function describeUpgrade({ id, release, change, detail }: Extract<NodeEvent, { type: 'upgrade' }>): EventDescription {
  const subject = `The upgrade to release ${release}`;
  const facts = { id, release };
  switch (change) {
    case 'started':
      return {
        id: 'upgrade.started',
        level: 'info',
        text: `${subject} was started by ${detail}`,
        facts: { ...facts, by: detail },
      };
    case 'step':
      return {
        id: 'upgrade.step',
        level: 'info',
        text: `${subject} has reached the step ${detail} on this node`,
        facts: { ...facts, step: detail },
      };
    case 'stopping':
      return {
        id: 'upgrade.stopping',
        level: 'error',
        text: `${subject} is stopping: ${detail}`,
        facts: { ...facts, reason: detail },
      };
    case 'ended': {
      const level = detail === 'done' ? 'info' : 'warn';
      return {
        id: 'upgrade.ended',
        level,
        text: `${subject} has ended: ${detail}`,
        facts: { ...facts, outcome: detail },
      };
    }
  }
}

function describeHealth(
  event: Extract<NodeEvent, { type: 'readiness' | 'slow-sync' | 'disk-space' }>,
): EventDescription {
  switch (event.type) {
    case 'readiness': {
      if (event.reason === null)
        return { id: 'node.recovered', level: 'info', text: 'The node is ready again', facts: {} };
      const { kind, message } = event.reason;
      return { id: 'node.unready', level: kind === 'stalled' ? 'error' : 'warn', text: message, facts: { kind } };
    }
    case 'slow-sync': {
      const text = `The disk is slow: a sync in the data directory took ${event.ms} ms`;
      return { id: 'disk.slow', level: 'warn', text, facts: { ms: event.ms } };
    }
    case 'disk-space': {
      const { isLow, freeBytes, totalBytes } = event;
      const free = `${Math.floor(freeBytes / 2 ** 20)} MiB are free for the data directory`;
      const facts = { freeBytes, totalBytes };
      if (isLow) return { id: 'disk.space-low', level: 'warn', text: `Disk space is low: ${free}`, facts };
      return { id: 'disk.space-recovered', level: 'info', text: `There is enough disk space again: ${free}`, facts };
    }
  }
}

function describeTruncation({ file, offset }: Extract<NodeEvent, { type: 'log-cut' }>): EventDescription {
  const text = `A torn write was truncated at byte ${offset} of ${file}; check the disk unless the node had crashed`;
  return { id: 'log.cut', level: 'warn', text, facts: { file, offset } };
}

function describePeer({ peer, isFounding = false }: Extract<NodeEvent, { type: 'peer' }>): EventDescription {
  const { id, connected, problem } = peer;
  if (connected) return { id: 'peer.connected', level: 'info', text: `Node "${id}" is connected`, facts: { peer: id } };
  // The founders never start at the same instant, so a closed port is normal. Any other problem needs the operator.
  if (isFounding && isConnectionRefused(problem)) {
    const text = `Waiting for node "${id}" to start at ${peer.address}`;
    return { id: 'peer.awaited', level: 'info', text, facts: { peer: id, problem } };
  }
  const text = `Node "${id}" is unreachable${problem === null ? '' : `: ${problem}`}`;
  return { id: 'peer.lost', level: 'warn', text, facts: { peer: id, problem } };
}

function describeSavedData({ epoch, file }: Extract<NodeEvent, { type: 'data-saved' }>): EventDescription {
  const text = `The data that the new epoch drops or changes is saved in ${file}`;
  return { id: 'migration.saved', level: 'warn', text, facts: { epoch, file } };
}

function describeBackup({ directory }: Extract<NodeEvent, { type: 'backup-saved' }>): EventDescription {
  const text = `The files from before the raise of the feature version are saved in ${directory}`;
  return { id: 'feature-version.saved', level: 'info', text, facts: { directory } };
}
