#!/usr/bin/env node
import { refuseOldNode } from '@hypersync/base/old-node';

const refused = refuseOldNode('hyper-install', process);
process.exitCode = refused ?? (await start());

async function start(): Promise<number> {
  (await import('@hypersync/base/standard-output')).reportLostOutput('hyper-install', 70);
  const { readCommandLine } = await import('./program.ts');
  // Parse the command line before loading anything else, so that --help is as fast as Node.js can start.
  const line = readCommandLine(process.argv.slice(2), process.stdout, process.stderr);
  return typeof line === 'number' ? line : (await import('./system.ts')).runOnThisMachine(line);
}
