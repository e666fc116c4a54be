#!/usr/bin/env node
import { refuseOldNode } from '@hypersync/base/old-node';

const refused = refuseOldNode('hyper-install', process);
process.exitCode = refused ?? (await start());

async function start(): Promise<number> {
  // A closed pipe (as with `| head`) must not abort an installation.
  process.stderr.on('error', () => {});
  process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
    // Any other error, such as a full disk, means that output was lost.
    if (code !== 'EPIPE') process.once('exit', () => (process.exitCode ||= 70));
  });
  const { readCommandLine } = await import('./program.ts');
  // Parse the command line before loading anything else, so that --help is as fast as Node.js can start.
  const line = readCommandLine(process.argv.slice(2), process.stdout, process.stderr);
  return typeof line === 'number' ? line : (await import('./system.ts')).runOnThisMachine(line);
}
