import { hashKey } from '@hypersync/consensus-kit';
import type { NodeId } from '@hypersync/interface';
import { resendCheckpoints } from '../checkpointing.ts';
import { sendAccount } from '../forensics.ts';
import { sendGated, sendOwnVote } from '../sending.ts';
import type { State } from '../state.ts';
import { sendMetaData } from './transfer.ts';
import { acceptNewViewSlots } from '../views/new-view-slots.ts';
import { recordComplaint } from '../views/pre-vote.ts';
import { encodeMessage, SLOT, type Message, type StatusReport } from '../wire/messages.ts';

/** Maximum number of slots that a STATUS reports and that its reply covers. */
const MAX_STATUS_SLOTS = 64;
/** Bytes charged to a peer's serving budget for one STATUS: about the size of the votes sent in reply. */
const STATUS_COST_BYTES = 1024 * 1024;

function lastReported(s: State, executed: number): number {
  return Math.min(s.slots.high, executed + Math.min(MAX_STATUS_SLOTS, s.setup.config.watermarkWindow));
}

function send(s: State, to: NodeId, message: Message): void {
  s.fx.send(to, encodeMessage(message, s.setup.shape));
}

/** Sends our STATUS, so that peers that are ahead retransmit what we lack (TOCS 2002, section 5.2). */
export function sendStatus(s: State, to: NodeId = 'all'): void {
  const { ids } = s.setup.table;
  const changes = s.active ? [] : ids.flatMap((id, i) => (s.changes.get(id)?.view === s.view ? [i] : []));
  send(s, to, {
    t: 'STATUS',
    view: s.view,
    active: s.active,
    complains: s.complaint !== null,
    stable: s.stable.statement.number,
    executed: s.executed,
    chain: s.log.chain,
    changes,
    slots: slotFlags(s),
  });
  if (to === 'all') s.heartbeatAt = s.now + s.setup.config.heartbeatMs * 1000;
}

function slotFlags(s: State): Uint8Array {
  const flags: number[] = [];
  const end = lastReported(s, s.executed);
  for (let number = s.executed + 1; number <= end; number++) {
    const slot = s.slots.peek(number);
    const have = slot?.batch == null ? 0 : SLOT.prePrepared;
    const more = (slot?.prepared ? SLOT.prepared : 0) | (slot?.committed == null ? 0 : SLOT.committed);
    flags.push(have | more);
  }
  return Uint8Array.from(flags);
}

/** Handles a peer's STATUS: sends what it lacks, and replies with our own STATUS if it is ahead. */
export function onStatus(s: State, from: NodeId, report: StatusReport): void {
  if (s.served.spend(from, STATUS_COST_BYTES, s.now)) retransmit(s, from, report);
  const known = s.log.chainAt(report.executed);
  if (known !== undefined && hashKey(known) !== hashKey(report.chain)) sendAccount(s, from);
  s.peerProgress.set(from, { view: report.view, executed: report.executed, chain: report.chain });
  if (report.executed < s.newViewHigh) acceptNewViewSlots(s);
  recordComplaint(s, from, report);
  const behind = report.view > s.view || report.stable > s.slots.low || report.executed > s.executed;
  if (!behind || s.now - (s.statusRepliedAt.get(from) ?? -Infinity) < s.setup.config.retransmitMs * 1000) return;
  s.statusRepliedAt.set(from, s.now);
  sendStatus(s, from);
}

function retransmit(s: State, from: NodeId, report: StatusReport): void {
  retransmitViewMessages(s, from, report);
  retransmitVotes(s, from, report);
  if (report.stable <= s.slots.low) resendCheckpoints(s, from);
  if (report.stable < s.slots.low || report.executed < s.executed) sendMetaData(s, from, report.executed);
}

function retransmitViewMessages(s: State, from: NodeId, { view, active, changes }: StatusReport): void {
  if (view > s.view || (view === s.view && active)) return;
  // This step's view change is not persisted until the step ends, so it cannot be sent yet. The peer will ask again.
  if (s.viewChanged) return;
  if (s.active) {
    if (s.newView?.view === s.view) sendGated(s, from, { t: 'NEW-VIEW', newView: s.newView }, s.viewToken);
    return;
  }
  const own = s.changes.get(s.setup.self);
  const knows = view === s.view && changes.some((place) => s.setup.table.ids[place] === s.setup.self);
  if (own?.view === s.view && !knows) sendGated(s, from, { t: 'VIEW-CHANGE', change: own }, s.viewToken);
}

/** Resends our statements for the sequence numbers that the peer has not committed. */
function retransmitVotes(s: State, from: NodeId, report: StatusReport): void {
  const sameView = report.view === s.view && report.active && s.active;
  const end = lastReported(s, report.executed);
  for (let number = report.executed + 1; number <= end; number++) {
    const flags = report.slots[number - report.executed - 1] ?? 0;
    if ((flags & SLOT.committed) > 0) continue;
    // A peer counts COMMITs of any view, but the earlier phases only in the view that it is in.
    const phases = [...(sameView ? missingPhases(flags) : []), 'COMMIT' as const];
    for (const phase of phases) {
      sendOwnVote(s, phase, number, from);
    }
  }
}

function missingPhases(flags: number): ('PRE-PREPARE' | 'PREPARE')[] {
  if ((flags & SLOT.prepared) > 0) return [];
  return (flags & SLOT.prePrepared) > 0 ? ['PREPARE'] : ['PRE-PREPARE', 'PREPARE'];
}
