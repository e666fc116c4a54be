import type { NodeId } from '@hypersync/interface';
import type { IdentityAlarm, IdentityReport } from '../epoch/identity.ts';
import type { IdentityView } from './view.ts';
import { explainWaiting } from './waiting.ts';

/** An unchanged report is repeated, because the transport may drop it. */
const REPEAT_MS = 1_000;
/** The reason for waiting is logged once it has stood this long, so that a normal start prints no recovery steps. */
const STEADY_MS = 4_000;
/** An alarm is logged again if it has been absent for this long. */
const REALARM_MS = 60_000;

export type SendReport = (to: NodeId, report: IdentityReport) => boolean;

/** Tells the peers and the operator what has changed about a node's identity. */
export class Announcer {
  readonly #view: IdentityView;
  readonly #send: SendReport;
  readonly #sent = new Map<NodeId, { readonly text: string; readonly at: number }>();
  readonly #alarmSeenAt = new Map<string, number>();
  #waiting: { readonly message: string | null; dueAt: number } = { message: null, dueAt: 0 };
  #isUnrecorded = false;

  constructor(view: IdentityView, send: SendReport) {
    this.#view = view;
    this.#send = send;
  }

  sendTo(peer: NodeId, report: IdentityReport): void {
    if (this.#send(peer, report)) this.#sent.set(peer, { text: JSON.stringify(report), at: this.#view.node.now() });
  }

  announce(reportFor: (peer: NodeId) => IdentityReport): void {
    const { node, connected, alarms } = this.#view;
    for (const peer of connected) {
      const report = reportFor(peer);
      const sent = this.#sent.get(peer);
      if (sent?.text !== JSON.stringify(report) || node.now() - sent.at >= REPEAT_MS) this.sendTo(peer, report);
    }
    for (const alarm of alarms) this.#reportAlarm(alarm);
    this.#reportWaiting();
  }

  reportUnrecorded(problem: string): void {
    if (!this.#isUnrecorded) this.#view.node.emit({ kind: 'unrecorded', problem });
    this.#isUnrecorded = true;
  }

  #reportAlarm(alarm: IdentityAlarm): void {
    const { now, emit } = this.#view.node;
    const key = `${alarm.kind} ${alarm.peer}`;
    if (now() - (this.#alarmSeenAt.get(key) ?? Number.NEGATIVE_INFINITY) >= REALARM_MS) emit(alarm);
    this.#alarmSeenAt.set(key, now());
  }

  #reportWaiting(): void {
    const { now, emit } = this.#view.node;
    const message = explainWaiting(this.#view);
    if (message !== this.#waiting.message) this.#waiting = { message, dueAt: now() + STEADY_MS };
    if (message === null || now() < this.#waiting.dueAt) return;
    this.#waiting.dueAt = Number.POSITIVE_INFINITY;
    emit({ kind: 'waiting', message });
  }
}
