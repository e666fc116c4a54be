import type { JsonValue } from '@hypersync/base';
import { tellConviction } from '../epoch/convictions.ts';
import type { NodeEvent } from '../epoch/node-event.ts';

/** An event as people and programs read it: in the log, the audit log, the API and the dashboard it has the same id. */
export interface ToldEvent {
  /** Stable: programs compare it. */
  readonly id: string;
  readonly level: 'info' | 'warn' | 'error';
  readonly text: string;
  readonly facts: Readonly<Record<string, JsonValue>>;
}

type Telling = Exclude<NodeEvent, { type: 'decision' }>;

/** In one sentence, without what only machines can read. */
export function tellEvent(event: Telling): ToldEvent {
  switch (event.type) {
    case 'leader': {
      const { leader, term } = event;
      return { id: 'leader.changed', level: 'info', text: `${leader} leads term ${term}`, facts: { leader, term } };
    }
    case 'epoch':
      return tellEpoch(event);
    case 'sealed': {
      const { epoch } = event.end.position;
      return { id: 'epoch.ended', level: 'info', text: `Epoch ${epoch} has ended`, facts: { epoch } };
    }
    case 'certificate': {
      const { epoch, confidence, signatures } = event.certificate;
      const who = signatures.map(({ member }) => member).join(', ');
      const text = `Epoch ${epoch} is certified by ${who}; confidence ${confidence}`;
      // Whole: in the audit log it is proof.
      return { id: 'epoch.certified', level: 'info', text, facts: event.certificate as unknown as ToldEvent['facts'] };
    }
    case 'peer':
      return tellPeer(event.peer);
    case 'stranger': {
      const text = `${event.peer} is in this epoch with another configuration; it is not listened to`;
      return { id: 'peer.stranger', level: 'error', text, facts: { peer: event.peer } };
    }
    case 'forgetful': {
      const text = `${event.peer} came back without the data that it had in this epoch; it is not listened to, replace it`;
      return { id: 'peer.forgetful', level: 'error', text, facts: { peer: event.peer } };
    }
    case 'evidence': {
      const { culprit, kind, provable } = event.report;
      const text = `${culprit} ${provable ? 'provably broke' : 'seems to break'} the protocol: ${kind}`;
      return { id: 'member.misbehaved', level: 'warn', text, facts: { member: culprit, kind, provable } };
    }
    case 'membership': {
      const members = event.membership.voters.map(({ id }) => id);
      return { id: 'members.changed', level: 'info', text: `Members are ${members.join(', ')}`, facts: { members } };
    }
    case 'lookup-failed': {
      const { code, message } = event.error;
      return { id: 'discovery.failed', level: 'warn', text: `${code}: ${message}`, facts: { code } };
    }
    case 'node-failed': {
      const { code, message } = event.error;
      return { id: 'node.failed', level: 'error', text: `${code}: ${message}`, facts: { code } };
    }
    case 'log-cut':
      return tellCut(event);
    case 'node-restarted':
      return { id: 'node.restarted', level: 'info', text: 'The mechanism was started again', facts: {} };
  }
}

function tellEpoch({ epoch, mechanism, convictions = [] }: Extract<NodeEvent, { type: 'epoch' }>): ToldEvent {
  const told = {
    id: 'epoch.began',
    level: 'info',
    text: `Epoch ${epoch}: ${mechanism}`,
    facts: { epoch, mechanism },
  } as const;
  if (convictions.length === 0) return told;
  const text = `${told.text}; on record: ${convictions.map(tellConviction).join('; ')}`;
  return { ...told, text, facts: { ...told.facts, convictions: convictions.map((one) => ({ ...one })) } };
}

function tellCut({ file, offset }: Extract<NodeEvent, { type: 'log-cut' }>): ToldEvent {
  const text = `A torn write was cut off at byte ${offset} of ${file}; without a crash before, suspect the disk`;
  return { id: 'log.cut', level: 'warn', text, facts: { file, offset } };
}

function tellPeer({ id, connected, problem }: Extract<NodeEvent, { type: 'peer' }>['peer']): ToldEvent {
  if (connected) return { id: 'peer.connected', level: 'info', text: `${id} is connected`, facts: { peer: id } };
  const text = `${id} is away${problem === null ? '' : `: ${problem}`}`;
  return { id: 'peer.lost', level: 'warn', text, facts: { peer: id, problem } };
}
