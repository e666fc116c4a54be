/** @file Runs the loads of the memory test against any installation: `main.ts ROOT [LOAD...]`. */
import { join } from 'node:path';
import { ALL_LOADS, flood } from './flood.ts';

const [root, ...names] = process.argv.slice(2);
const loads = ALL_LOADS.filter((name) => names.length === 0 || names.includes(name));
if (root === undefined || loads.length < names.length)
  throw new Error(`Usage: main.ts ROOT [${ALL_LOADS.join('] [')}]`);

await flood(join(root, 'bin/hypersync'), loads, (line) => process.stdout.write(`${line}\n`));
