#!/usr/bin/env node
import { systemClock } from '@hypersync/base';
import { disableFastApiCalls } from '@hypersync/base/fast-api-calls';
import { reportLostOutput } from '@hypersync/base/standard-output';
import { once } from 'node:events';
import { runProgram } from './program.ts';

reportLostOutput('hyper-registry', 73);
disableFastApiCalls();

process.exitCode = await runProgram({
  argv: process.argv.slice(2),
  stdout: process.stdout,
  stderr: process.stderr,
  clock: systemClock,
  env: process.env,
  stop: () => Promise.race([once(process, 'SIGINT'), once(process, 'SIGTERM')]),
});
