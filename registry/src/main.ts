#!/usr/bin/env node
import { systemClock } from '@hypersync/base';
import { once } from 'node:events';
import { runProgram } from './program.ts';

// A closed pipe (as with `| head`) is not an error, and the server must keep running if its log reader exits.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => {});

process.exitCode = await runProgram({
  argv: process.argv.slice(2),
  stdout: process.stdout,
  stderr: process.stderr,
  clock: systemClock,
  env: process.env,
  stop: () => Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]),
});
