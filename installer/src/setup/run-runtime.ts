import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { addAbortSignal } from 'node:stream';
import { codes, HyperSyncError } from '@hypersync/base';
import type { RuntimeOutcome, RuntimeRequest } from '../environment.ts';

/** Runs a command of the installed runtime. After an interruption, it waits until the command has cleaned up. */
export async function runRuntime({ launcher, args, input, stderr, signal }: RuntimeRequest): Promise<RuntimeOutcome> {
  signal.throwIfAborted();
  const child = spawn('/bin/sh', [launcher, ...args]);
  let stdout = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => void (stdout += text));
  child.stderr.setEncoding('utf8').on('data', (text: string) => void stderr.write(text));
  // A command that fails early does not read its input.
  child.stdin.on('error', () => {}).end(input);
  const stop = (): void => void child.kill('SIGTERM');
  signal.addEventListener('abort', stop, { once: true });
  const [exitCode, killedBy] = (await once(child, 'close')) as [number | null, string | null];
  signal.removeEventListener('abort', stop);
  if (exitCode !== null) return { exitCode, stdout };
  throw new HyperSyncError(codes.serviceFailed, `hypersync ${args[0]} was killed by ${killedBy}.`, {
    hint: 'Repeat the command, which goes on from where it has stopped.',
  });
}

/** @throws HS-1008 if the input exceeds `maxBytes`. */
export async function readStdin(maxBytes: number, signal: AbortSignal): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of addAbortSignal(signal, process.stdin) as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBytes)
      throw new HyperSyncError(codes.limitExceeded, `Standard input exceeds the limit of ${maxBytes} bytes.`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
