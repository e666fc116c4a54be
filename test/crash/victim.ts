/**
 * @file Runs one installer command from a JSON job file: `node victim.ts JOB`. The process sends itself SIGKILL at the
 * operation that the job names. If it names none, the process runs to completion and records its operations.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { nodeFileSystem } from '@hypersync/store';
import { faultyDisk } from '../../packages/sdk/testkit/src/fakes/faulty-disk.ts';
import { runCommand } from './run-command.ts';
import { loadRelease } from './vendor.ts';

export interface Job {
  readonly release: string;
  readonly root: string;
  readonly argv: readonly string[];
  /** Null to only count the operations and write them to `log`. */
  readonly fault: { readonly kind: 'kill'; readonly at: number } | null;
  readonly log: string;
}

const job = JSON.parse(readFileSync(process.argv[2] ?? '', 'utf8')) as Job;
const fs = faultyDisk(nodeFileSystem, job.fault, () => process.kill(process.pid, 'SIGKILL'));
const { code, stderr } = await runCommand(loadRelease(job.release), job.root, job.argv, { fs });
if (job.fault === null) writeFileSync(job.log, fs.log.join('\n'));
process.stderr.write(stderr);
process.exitCode = code;
