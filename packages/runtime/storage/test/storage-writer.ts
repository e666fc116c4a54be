// Writes batches to the given directory until it is killed, and prints the number of each acknowledged one.
import { openDisk } from '../src/wal/open-disk.ts';

const disk = await openDisk({ directory: process.argv[2] ?? '', segmentBytes: 64 * 1024 });
let number = disk.image().size;
for (let token = 1; ; token++) {
  number++;
  disk.write({ token, sync: true, writes: [{ op: 'put', key: `k${number}`, value: new Uint8Array(100 * number) }] });
  await disk.flush();
  // A full pipe makes the stream buffer the line, which a kill would lose.
  await new Promise((resolve) => void process.stdout.write(`${number}\n`, resolve));
}
