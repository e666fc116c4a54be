import type { Decision, Input, Outcome, Position, StepReply } from '@hypersync/interface';

/** Asks the plugin for a one-line description of a message. */
export type DescribeMessage = (bytes: Uint8Array) => Promise<string>;

/** Describes one input to a mechanism as a line of the execution trace. */
export async function describeInput(input: Input, describe: DescribeMessage): Promise<string> {
  switch (input.t) {
    case 'time':
      return 'timer fired';
    case 'message':
      return `received from "${input.from}": ${await describe(input.bytes)}`;
    case 'propose':
      return `request ${input.ticket}: ${input.op.kind}${'key' in input.op ? ` ${quoted(input.op.key)}` : ''}`;
    case 'read':
      return `request ${input.ticket}: read ${quoted(input.key)}, ${input.level}`;
    case 'request':
      return `request ${input.ticket}: ${input.request.type === 'call' ? input.request.name : input.request.type}`;
    case 'durable':
      return `write ${input.token} is durable`;
    case 'signed':
      return `crypto operation ${input.token}: signed`;
    case 'verified':
      return `crypto operation ${input.token}: the signature is ${input.valid ? 'valid' : 'invalid'}`;
    case 'suspicion':
      return `suspicion level of "${input.node}" is phi ${input.phi.toFixed(1)}`;
    case 'clock':
      return `wall time is ${new Date(input.latest / 1000).toISOString()}, or up to ${input.latest - input.earliest} µs earlier`;
    case 'compact':
      return `the log can be compacted up to index ${input.index}`;
    case 'stop':
      return `request ${input.ticket}: end the epoch`;
    case 'transfer':
      return `request ${input.ticket}: transfer leadership to ${input.to === null ? 'any member' : quoted(input.to)}`;
    case 'reconfigure':
      return `request ${input.ticket}: change the voters to ${input.membership.voters.map(({ id }) => id).join(', ')}`;
  }
}

/** Describes a step's effects as lines of the execution trace. */
export async function describeReply({ effects, status }: StepReply, describe: DescribeMessage): Promise<string[]> {
  const { persist, send, crypto, deliver, resolve, evidence, install, sealed, membership } = effects;
  const lines = persist.map(({ token, writes }) => `starts write ${token} with ${count(writes.length, 'change')}`);
  for (const { to, bytes, after } of send)
    lines.push(
      `sends to ${to === 'all' ? to : quoted(to)}${after === undefined ? '' : ` after write ${after}`}: ${await describe(bytes)}`,
    );
  lines.push(...crypto.map(({ op, token }) => `starts crypto operation ${token}: ${op}`));
  if (install !== null) lines.push(`installs a snapshot up to decision ${install.index}`);
  lines.push(...deliver.map(describeDecision));
  lines.push(...resolve.map(({ ticket, outcome }) => `answers request ${ticket}: ${describeOutcome(outcome)}`));
  lines.push(...evidence.map(({ culprit, kind }) => `reports misbehavior by "${culprit}": ${kind}`));
  if (membership !== null) lines.push(`changes the voters to ${membership.voters.map(({ id }) => id).join(', ')}`);
  if (sealed !== null) lines.push(`ends the epoch; epoch ${sealed.sign.nextEpoch} is next`);
  if (status !== null)
    lines.push(`is ${status.role}${status.leader === null ? '' : `, with leader "${status.leader}"`}`);
  return lines;
}

function describeDecision({ position, proposer, key, value }: Decision): string {
  const what = `${key === '' ? '' : `${quoted(key)}, `}${count(value.length, 'byte')} from "${proposer}"`;
  return `decides ${formatPosition(position)}: ${what}`;
}

function describeOutcome(outcome: Outcome): string {
  switch (outcome.kind) {
    case 'committed':
      return `committed as ${formatPosition(outcome.position)}`;
    case 'values':
      return count(outcome.values.length, 'value');
    case 'rejected':
      return `rejected, ${outcome.reason}`;
    case 'result':
      return `${outcome.result.type} done at ${formatPosition(outcome.position)}`;
    case 'unknown':
      return 'outcome unknown';
  }
}

/** Formats a position without its class and epoch. */
const formatPosition = ({ class: _class, epoch: _epoch, ...place }: Position): string => JSON.stringify(place);
const quoted = (key: string): string => JSON.stringify(key);
const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`;
