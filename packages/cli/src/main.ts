#!/usr/bin/env node
import { refuseOldNode } from '@hypersync/base/old-node';

// SIGHUP ends a process by default, and `serve` must survive it from the start. Other commands act on it once parsed.
let hasHungUp = false;
process.on('SIGHUP', () => (hasHungUp = true));

const refused = refuseOldNode('hypersync', process);
process.exitCode = refused ?? (await start());

async function start(): Promise<number> {
  (await import('@hypersync/base/standard-output')).reportLostOutput('hypersync', 73);
  const { readCommandLine } = await import('./program.ts');
  // Load only the argument parser first, so that help is about as fast as an empty Node.js process.
  const line = readCommandLine(process.argv.slice(2), process.stdout, process.stderr);
  return typeof line === 'number' ? line : (await import('./system.ts')).runOnThisMachine(line, () => hasHungUp);
}
