#!/usr/bin/env node
import { systemClock } from '@hypersync/base';
import { reportLostOutput } from '@hypersync/base/standard-output';
import { runPublisher } from './cli/program.ts';

reportLostOutput('hyper-publish', 70);

process.exitCode = await runPublisher(process.argv.slice(2), {
  clock: systemClock,
  stdout: process.stdout,
  stderr: process.stderr,
  stdin: process.stdin,
  env: process.env,
});
