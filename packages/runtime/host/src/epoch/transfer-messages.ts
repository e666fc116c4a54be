import type { AbiReader, AbiWriter } from '@hypersync/interface';
import { decodeCheckpoint, encodeCheckpoint, type Checkpoint } from '@hypersync/state';

/**
 * The control messages that transfer checkpoints.
 *
 * - `want-blob` requests, and `blob` returns, one chunk of a blob of the checkpoint with the given head.
 * - `want-checkpoints` requests, and `checkpoints` returns, the checkpoints that a node can serve.
 */
export type TransferMessage =
  | { readonly t: 'want-blob'; readonly head: string; readonly blob: string; readonly offset: number }
  | { readonly t: 'blob'; readonly blob: string; readonly offset: number; readonly bytes: Uint8Array }
  | { readonly t: 'want-checkpoints' }
  | { readonly t: 'checkpoints'; readonly checkpoints: readonly Checkpoint[] };

export const TRANSFER_TAGS = ['want-blob', 'blob', 'want-checkpoints', 'checkpoints'] as const;

const MAX_LISTED = 16;

export function isTransferMessage(message: { readonly t: string }): message is TransferMessage {
  return TRANSFER_TAGS.some((tag) => tag === message.t);
}

export function writeTransferMessage(writer: AbiWriter, message: TransferMessage): void {
  if (message.t === 'checkpoints') writer.list(message.checkpoints, (one) => writer.bytes(encodeCheckpoint(one)));
  if (message.t !== 'want-blob' && message.t !== 'blob') return;
  writer.text(message.blob);
  writer.uint(message.offset);
  if (message.t === 'blob') writer.bytes(message.bytes);
  else writer.text(message.head);
}

export function readTransferMessage(reader: AbiReader, t: TransferMessage['t']): TransferMessage {
  switch (t) {
    case 'want-blob':
      return { t, blob: reader.text(), offset: reader.uint(), head: reader.text() };
    case 'blob':
      return { t, blob: reader.text(), offset: reader.uint(), bytes: reader.bytes() };
    case 'want-checkpoints':
      return { t };
    case 'checkpoints':
      return { t, checkpoints: reader.list(() => decodeCheckpoint(reader.bytes())).slice(-MAX_LISTED) };
  }
}
