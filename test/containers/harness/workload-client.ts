/** @file The program behind `Workload`. It writes and reads until its input ends, and then prints its history. */
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@hypersync/client';
import type { Operation, WorkloadOptions } from './workload.ts';

const PAUSE_MS = 800;
const CALL_TIMEOUT_MS = 10_000;
/** How long the cluster may be unavailable at the start and at the end. */
const PATIENCE_MS = 120_000;
const WRITER = 0;
const READER = 1;

const options = JSON.parse(process.argv[2]!) as WorkloadOptions;
const prefix = `workload/${randomUUID()}`;
const register = `${prefix}/register`;
const history: Operation[] = [];
// The reader prefers another node than the writer, where a stale read is more likely.
const writer = connectTo(options.addresses);
const reader = connectTo(options.addresses.toReversed());

function connectTo(addresses: readonly string[]): ReturnType<typeof connect> {
  const text = (path: string): string => readFileSync(path, 'utf8');
  const ca = text(options.ca);
  if ('token' in options) return connect({ addresses, credentials: { ca }, token: text(options.token).trim() });
  return connect({ addresses, credentials: { ca, certificate: text(options.certificate), key: text(options.key) } });
}

async function write(key: string, value: number, timeoutMs: number): Promise<void> {
  const operation = { client: WRITER, op: 'write', key, value, call: performance.now() } as const;
  try {
    await writer.propose(key, value, { timeoutMs });
    history.push({ ...operation, return: performance.now() });
  } catch (failure) {
    history.push({ ...operation, info: true });
    throw failure;
  }
}

async function read(key: string, timeoutMs: number): Promise<void> {
  const call = performance.now();
  const { value } = await reader.read(key, { level: 'linearizable', timeoutMs });
  const output = value === undefined ? null : (value.json() as number);
  history.push({ client: READER, op: 'read', key, output, call, return: performance.now() });
}

async function repeatUntilInputEnds(call: (round: number) => Promise<void>): Promise<void> {
  for (let round = 0; !process.stdin.readableEnded; round++) {
    await call(round).catch((failure: Error) => process.stderr.write(`${failure.message.split('\n')[0]}\n`));
    await sleep(PAUSE_MS);
  }
}

process.stdin.resume();
await write(register, -1, PATIENCE_MS);
process.stdout.write('started\n');

await Promise.all([
  // A later write to the register would hide a lost one, so every other write has a key of its own.
  repeatUntilInputEnds((round) => write(round % 2 === 0 ? `${prefix}/${round}` : register, round, CALL_TIMEOUT_MS)),
  repeatUntilInputEnds(() => read(register, CALL_TIMEOUT_MS)),
]);

// This write ends the last gap.
await write(`${prefix}/last`, 0, PATIENCE_MS);
for (const key of new Set(history.map((operation) => operation.key))) await read(key, PATIENCE_MS);
writer.close();
reader.close();
process.stdout.write(JSON.stringify(history));
