import type { NodeId, Token } from '@hypersync/interface';
import type { State } from './state.ts';
import { encodeMessage, type Message } from './wire/messages.ts';
import type { Phase } from './wire/statements.ts';

/** Sends our statement for a phase and sequence number in the current view, if we made one, once it is durable. */
export function sendOwnVote(s: State, t: Phase, number: number, to: NodeId): void {
  const slot = s.slots.peek(number);
  const own = slot?.own[t];
  if (slot === undefined || own?.view !== s.view) return;
  const { view, digest, signature, token } = own;
  if (t !== 'PRE-PREPARE') return sendGated(s, to, { t, view, number, digest, signature }, token);
  const ids = slot.accepted?.ids;
  if (ids != null) sendGated(s, to, { t, view, number, ids, digest, signature }, token);
}

/** Sends a message once the write identified by `token` is durable. */
export function sendGated(s: State, to: NodeId, message: Message, token: Token): void {
  s.fx.send(to, encodeMessage(message, s.setup.shape), { after: token });
}
