// Runs before generate.ts, which loads the command line and so the file that this writes.
import { writeFileSync } from 'node:fs';
import { serveFlagsSource } from './commands/serve-flags.ts';

writeFileSync(new URL('../cli/src/generated/serve-flags.ts', import.meta.url), serveFlagsSource());
