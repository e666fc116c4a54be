import type { AbiReader, AbiWriter } from '@hypersync/interface';

/**
 * The control messages of calls between members, which optional services use. `call` asks the service named `topic`.
 * `reply` answers the call with the same ID, with an empty `problem` on success.
 */
export type CallMessage =
  | { readonly t: 'call'; readonly id: number; readonly topic: string; readonly bytes: Uint8Array }
  | { readonly t: 'reply'; readonly id: number; readonly problem: string; readonly bytes: Uint8Array };

export const CALL_TAGS = ['call', 'reply'] as const;

export function isCallMessage(message: { readonly t: string }): message is CallMessage {
  return CALL_TAGS.some((tag) => tag === message.t);
}

export function writeCallMessage(writer: AbiWriter, message: CallMessage): void {
  writer.uint(message.id);
  writer.text(message.t === 'call' ? message.topic : message.problem);
  writer.bytes(message.bytes);
}

export function readCallMessage(reader: AbiReader, t: CallMessage['t']): CallMessage {
  const [id, text, bytes] = [reader.uint(), reader.text(), reader.bytes()];
  return t === 'call' ? { t, id, topic: text, bytes } : { t, id, problem: text, bytes };
}
