/** @file A process that guards a shell script. The arguments are the containment, the lease in ms and the script. */
import { flushCompileCache } from 'node:module';
import { GuardedCommand, resolveContainment, type ContainmentChoice } from '../../src/command-guard/index.ts';

// The tests kill this process, and Node would write its cache only at the exit.
flushCompileCache();

const [choice, leaseMs, script = ''] = process.argv.slice(2);
const containment = await resolveContainment(choice as ContainmentChoice);
const options = { containment, env: process.env, graceMs: 0, remainingMs: () => Number(leaseMs) };
console.log(JSON.stringify(await new GuardedCommand(['sh', '-c', script], options).ended));
