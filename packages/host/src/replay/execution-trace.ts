import type { Decision, Input, Outcome, Position, StepReply } from '@hypersync/interface';

/** One line about the bytes of a message, by the plugin itself. */
export type DescribeMessage = (bytes: Uint8Array) => Promise<string>;

/** What a mechanism was given, for people; one line each. */
export async function tellInput(input: Input, describe: DescribeMessage): Promise<string> {
  switch (input.t) {
    case 'time':
      return 'a deadline passed';
    case 'message':
      return `${input.from} said: ${await describe(input.bytes)}`;
    case 'propose':
      return `asked (ticket ${input.ticket}) to ${input.op.kind}${'key' in input.op ? ` ${quoted(input.op.key)}` : ''}`;
    case 'read':
      return `asked (ticket ${input.ticket}) to read ${quoted(input.key)}, ${input.level}`;
    case 'durable':
      return `token ${input.token} is durable`;
    case 'signed':
      return `token ${input.token} is signed`;
    case 'verified':
      return `token ${input.token}: the signature is ${input.valid ? 'right' : 'wrong'}`;
    case 'suspicion':
      return `${input.node} is suspected, phi ${input.phi.toFixed(1)}`;
    case 'clock':
      return `it is ${new Date(input.latest / 1000).toISOString()}, or up to ${input.latest - input.earliest} µs earlier`;
    case 'compact':
      return `the log up to ${input.index} may be forgotten`;
    case 'stop':
      return `asked (ticket ${input.ticket}) to end the epoch`;
    case 'transfer':
      return `asked (ticket ${input.ticket}) to hand leadership to ${input.to ?? 'anybody'}`;
    case 'reconfigure':
      return `asked (ticket ${input.ticket}) to go on with ${input.membership.voters.map(({ id }) => id).join(', ')}`;
  }
}

/** What it answered, in the order in which a driver carries it out. */
export async function tellReply({ effects, status }: StepReply, describe: DescribeMessage): Promise<string[]> {
  const { persist, send, crypto, deliver, resolve, evidence, install, sealed, membership } = effects;
  const told = persist.map(({ token, writes }) => `keeps ${count(writes.length, 'write')} as token ${token}`);
  for (const { to, bytes, after } of send)
    told.push(`tells ${to}${after === undefined ? '' : ` after token ${after}`}: ${await describe(bytes)}`);
  told.push(...crypto.map(({ op, token }) => `wants to ${op} as token ${token}`));
  if (install !== null) told.push(`installs the state up to decision ${install.index}`);
  told.push(...deliver.map(tellDecision));
  told.push(...resolve.map(({ ticket, outcome }) => `answers ticket ${ticket}: ${tellOutcome(outcome)}`));
  told.push(...evidence.map(({ culprit, kind }) => `has something against ${culprit}: ${kind}`));
  if (membership !== null) told.push(`goes on with ${membership.voters.map(({ id }) => id).join(', ')}`);
  if (sealed !== null) told.push(`the epoch is over, ${sealed.sign.nextEpoch} follows`);
  if (status !== null) told.push(`is ${status.role}${status.leader === null ? '' : `, led by ${status.leader}`}`);
  return told;
}

function tellDecision({ position, proposer, key, value }: Decision): string {
  const what = `${key === '' ? '' : `${quoted(key)}, `}${count(value.length, 'byte')} of ${proposer}`;
  return `decides ${placeOf(position)}: ${what}`;
}

function tellOutcome(outcome: Outcome): string {
  switch (outcome.kind) {
    case 'committed':
      return `committed as ${placeOf(outcome.position)}`;
    case 'values':
      return count(outcome.values.length, 'value');
    case 'rejected':
      return `rejected, ${outcome.reason}`;
    case 'unknown':
      return 'nobody knows';
  }
}

/** What a position says beside class and epoch. */
const placeOf = ({ class: _class, epoch: _epoch, ...place }: Position): string => JSON.stringify(place);
const quoted = (key: string): string => JSON.stringify(key);
const count = (number: number, noun: string): string => `${number} ${noun}${number === 1 ? '' : 's'}`;
