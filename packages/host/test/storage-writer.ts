// A process that writes until it is killed: batch after batch in the folder it is given; prints the number of each that was
// promised.
import { openDisk } from '../src/storage/wal/open-disk.ts';

const disk = await openDisk({ directory: process.argv[2] ?? '', segmentBytes: 64 * 1024 });
let number = disk.image().size;
for (let token = 1; ; token++) {
  number++;
  disk.write({ token, sync: true, writes: [{ op: 'put', key: `k${number}`, value: new Uint8Array(100 * number) }] });
  await disk.flush();
  process.stdout.write(`${number}\n`);
}
