import { BorderReader, BorderWriter } from '@hypersync/interface';

/** What members tell each other beside their mechanisms' own messages: on a channel that no epoch has. */
export const PEER_CHANNEL = 0;

/**
 * - `at`: the epoch that the sender is in, the digest of its whole beginning; whether its mechanism runs.
 * - `want`, `part`: a member that missed an epoch's end is given the next one's beginning, piece by piece.
 * - `prepare`, `ready`: can everybody go on with that epoch? `problem` is empty for yes. `over`: the sender prepares nothing any more.
 * - `life`: the data folder with which the sender takes part in the epoch, and the digest of what describes that; its greeting on every lane.
 *   `forgot`: the receiver has shown another folder there before.
 * - `vouch`: the sender's signature on how the epoch began, for its certificate.
 */
export type PeerMessage =
  | {
      readonly t: 'at';
      readonly epoch: number;
      readonly digest: string;
      readonly runs: boolean;
    }
  | { readonly t: 'want'; readonly digest: string; readonly offset: number }
  | {
      readonly t: 'part';
      readonly digest: string;
      readonly offset: number;
      readonly total: number;
      readonly bytes: Uint8Array;
    }
  | { readonly t: 'prepare'; readonly id: number; readonly epoch: Uint8Array }
  | { readonly t: 'ready'; readonly id: number; readonly problem: string }
  | { readonly t: 'over' }
  | { readonly t: 'life'; readonly epoch: number; readonly record: string; readonly life: string }
  | { readonly t: 'forgot'; readonly epoch: number }
  | {
      readonly t: 'vouch';
      readonly epoch: number;
      readonly beginning: string;
      readonly plugin: string;
      readonly signature: Uint8Array;
    };

export type MigrationMessage = Extract<PeerMessage, { t: 'prepare' | 'ready' | 'over' }>;

const TAGS = [
  'at',
  'want',
  'part',
  'prepare',
  'ready',
  'vouch',
  'life',
  'forgot',
  'over',
] as const satisfies readonly PeerMessage['t'][];

export function encodePeerMessage(message: PeerMessage): Uint8Array {
  const writer = new BorderWriter(Number.MAX_SAFE_INTEGER, 256);
  writer.byte(TAGS.indexOf(message.t));
  switch (message.t) {
    case 'at':
      writer.uint(message.epoch);
      writer.text(message.digest);
      writer.byte(message.runs ? 1 : 0);
      break;
    case 'want':
      writer.text(message.digest);
      writer.uint(message.offset);
      break;
    case 'part':
      writer.text(message.digest);
      writer.uint(message.offset);
      writer.uint(message.total);
      writer.bytes(message.bytes);
      break;
    case 'prepare':
      writer.uint(message.id);
      writer.bytes(message.epoch);
      break;
    case 'ready':
      writer.uint(message.id);
      writer.text(message.problem);
      break;
    case 'over':
      break;
    case 'life':
      writer.uint(message.epoch);
      writer.text(message.record);
      writer.text(message.life);
      break;
    case 'forgot':
      writer.uint(message.epoch);
      break;
    case 'vouch':
      writer.uint(message.epoch);
      writer.text(message.beginning);
      writer.text(message.plugin);
      writer.bytes(message.signature);
      break;
  }
  return writer.written().slice();
}

/** Null on bytes that no member would have sent. */
export function decodePeerMessage(bytes: Uint8Array): PeerMessage | null {
  try {
    const reader = new BorderReader(bytes, true);
    const message = read(reader, TAGS[reader.byte()]);
    reader.end();
    return message;
  } catch {
    return null;
  }
}

/** A SHA-512 in hexadecimal; names of data folders are shorter. */
const MARK_CHARACTERS = 128;

/** What the receiver keeps, some of it on its disk. */
function mark(reader: BorderReader): string {
  const text = reader.text();
  if (text.length > MARK_CHARACTERS) throw new RangeError('longer than any digest');
  return text;
}

function read(reader: BorderReader, t: PeerMessage['t'] | undefined): PeerMessage {
  switch (t) {
    case 'at':
      return { t, epoch: reader.uint(), digest: mark(reader), runs: reader.byte() === 1 };
    case 'want':
      return { t, digest: mark(reader), offset: reader.uint() };
    case 'part':
      return {
        t,
        digest: mark(reader),
        offset: reader.uint(),
        total: reader.uint(),
        bytes: reader.bytes(),
      };
    case 'prepare':
      return { t, id: reader.uint(), epoch: reader.bytes() };
    case 'ready':
      return { t, id: reader.uint(), problem: reader.text() };
    case 'over':
      return { t };
    case 'life':
      return { t, epoch: reader.uint(), record: mark(reader), life: mark(reader) };
    case 'forgot':
      return { t, epoch: reader.uint() };
    case 'vouch':
      return {
        t,
        epoch: reader.uint(),
        beginning: reader.text(),
        plugin: reader.text(),
        signature: reader.bytes(),
      };
    case undefined:
      throw new RangeError('an unknown message');
  }
}
