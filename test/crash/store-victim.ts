// Writes to the store in the given directory until it is killed, and prints the position of each durable checkpoint.
import { StoreWriter } from './store-writer.ts';

const writer = await StoreWriter.open(process.argv[2]!);
for (;;) await writer.writeCheckpoint((index) => process.stdout.write(`${index}\n`));
