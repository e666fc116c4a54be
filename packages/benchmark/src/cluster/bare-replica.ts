/**
 * @file A replication baseline without protocol, plugin or state. `bare-replica.ts <file> <way> <port> [<follower
 * ports>]` forwards its input, writes all pending bytes with one sync, and replies with one byte for every 256 that a
 * majority has stored.
 */
import { constants, openSync, write, writeSync } from 'node:fs';
import { dialBare, listenBare, type BareStream } from './bare-streams.ts';

const VALUE_BYTES = 256;
/** The log is preallocated and reused, like the host's write-ahead log. */
const LOG_BYTES = 16 * 1024 * 1024;

const [file = '', way = '-', port, ...followerPorts] = process.argv.slice(2);
const log = openSync(file, constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC);
writeSync(log, Buffer.alloc(LOG_BYTES));

function serve(sender: BareStream): void {
  const followers = followerPorts.map((one) => ({ stream: dialBare(way, Number(one)), held: 0 }));
  const waiting: Buffer[] = [];
  let [durableBytes, answered, isWriting] = [0, 0, false];

  const answer = (): void => {
    const held = [Math.floor(durableBytes / VALUE_BYTES), ...followers.map((follower) => follower.held)];
    const byMajority = held.sort((a, b) => a - b)[held.length >> 1]!;
    if (byMajority > answered) sender.write(Buffer.alloc(byMajority - answered));
    answered = byMajority;
  };

  const flush = (): void => {
    isWriting = waiting.length > 0;
    if (!isWriting) return;
    const bytes = Buffer.concat(waiting.splice(0));
    write(log, bytes, 0, bytes.length, durableBytes % LOG_BYTES, (error) => {
      if (error !== null) throw error;
      durableBytes += bytes.length;
      answer();
      flush();
    });
  };

  // Peers are killed without closing their connections.
  for (const stream of [sender, ...followers.map((one) => one.stream)]) stream.on('error', () => {});
  for (const follower of followers) {
    follower.stream.on('data', ({ length }: Buffer) => {
      follower.held += length;
      answer();
    });
  }
  sender.on('data', (bytes: Buffer) => {
    for (const { stream } of followers) stream.write(bytes);
    waiting.push(bytes);
    if (!isWriting) flush();
  });
}

listenBare(way, Number(port), serve, () => console.log('ready'));
