#!/usr/bin/env node
import { systemClock } from '@hypersync/base';
import { runPublisher } from './cli/program.ts';

// A closed pipe (as with `| head`) is not an error.
for (const stream of [process.stdout, process.stderr]) {
  stream.on('error', (error: NodeJS.ErrnoException) => process.exit(error.code === 'EPIPE' ? 0 : 70));
}

process.exitCode = await runPublisher(process.argv.slice(2), {
  clock: systemClock,
  stdout: process.stdout,
  stderr: process.stderr,
  stdin: process.stdin,
  env: process.env,
});
