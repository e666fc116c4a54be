/**
 * @file Replication with nothing but what physics asks for: `bare-replica.ts <file> <port> [<ports of followers>]` passes on what it is sent, writes
 * all that waits with one sync, and answers a byte for every 256 that are on a majority of the disks. No protocol, no TLS, no state.
 */
import { constants, openSync, write, writeSync } from 'node:fs';
import { createConnection, createServer, type Socket } from 'node:net';

const VALUE_BYTES = 256;
/** Written round and round, and filled before, as the host's log is. */
const LOG_BYTES = 16 * 1024 * 1024;

const [file = '', port, ...followerPorts] = process.argv.slice(2);
const log = openSync(file, constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC);
writeSync(log, Buffer.alloc(LOG_BYTES));

function serve(sender: Socket): void {
  const followers = followerPorts.map((one) =>
    createConnection({ host: '127.0.0.1', port: Number(one), noDelay: true }),
  );
  const waiting: Buffer[] = [];
  let [durableBytes, answered, isWriting] = [0, 0, false];

  const answer = (): void => {
    const held = [Math.floor(durableBytes / VALUE_BYTES), ...followers.map(({ bytesRead }) => bytesRead)];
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

  for (const socket of [sender, ...followers]) socket.on('error', () => {}); // they are ended without a word
  for (const follower of followers) follower.on('data', answer);
  sender.on('data', (bytes: Buffer) => {
    for (const follower of followers) follower.write(bytes);
    waiting.push(bytes);
    if (!isWriting) flush();
  });
}

createServer({ noDelay: true }, serve).listen(Number(port), '127.0.0.1', () => console.log('ready'));
