import { describe, expect, it } from 'vitest';
import { BackgroundProcess, runToCompletion, type ProcessOptions } from './process.ts';

const MISSING = '/nonexistent/program';
const MISSING_MESSAGE = `Cannot run ${MISSING}. The program or its working directory is missing.`;

const start = (script: string, options?: ProcessOptions): BackgroundProcess =>
  new BackgroundProcess('sh', ['-c', script], options);
const refuse = (): Promise<never> => Promise.reject(new Error('refused'));

describe('runToCompletion', () => {
  it('returns the exit code and each output stream', async () => {
    const done = await runToCompletion('/bin/sh', ['-c', 'echo $WORD; echo err >&2; exit 3'], { env: { WORD: 'out' } });
    expect(done).toEqual({ code: 3, signal: null, stdout: 'out\n', stderr: 'err\n' });
  });

  it('closes a piped input', async () => {
    expect(await runToCompletion('cat', [], { stdio: 'pipe' })).toMatchObject({ code: 0, stdout: '' });
  });

  it('returns the signal that ended the process', async () => {
    expect(await runToCompletion('sleep', ['600'], { timeout: 1 })).toMatchObject({ code: null, signal: 'SIGTERM' });
  });

  it('rejects if the program is missing', async () => {
    await expect(runToCompletion(MISSING, [])).rejects.toThrow(MISSING_MESSAGE);
  });
});

describe('BackgroundProcess', () => {
  it('waits for a text on either stream, and for a complete first line of stdout', async () => {
    const script = 'echo log >&2; printf fir; read _; printf "st\\nsecond\\n"; exec sleep 600';
    await using running = start(script, { stdio: 'pipe' });
    const line = running.firstLine();
    await running.until('log');
    await running.until('fir');
    running.child.stdin!.end('\n');
    expect(await line).toBe('first');
  });

  it('keeps only the end of a limited output', async () => {
    const running = start('echo first; echo last', { maxOutputLength: 5 });
    await running.closed;
    expect(running.output()).toBe('last\n');
    expect(await running.firstLine()).toBe('first');
  });

  it('rejects every wait with the exit code and the output if the process ends early', async () => {
    const running = start('echo broken >&2; exit 7');
    await expect(running.until('ready')).rejects.toThrow('ended with 7 before it printed "ready":\nbroken');
    await expect(running.firstLine()).rejects.toThrow('ended with 7 before it printed a line:\nbroken');
    await expect(running.untilReady(refuse, { intervalMs: 1 })).rejects.toThrow('before it was ready:\nbroken');
  });

  it('rejects every wait if the program is missing, and can still be disposed of', async () => {
    await using running = new BackgroundProcess(MISSING, []);
    expect(running.isRunning).toBe(false);
    await expect(running.until('ready')).rejects.toThrow(MISSING_MESSAGE);
    await expect(running.untilReady(refuse, { intervalMs: 1 })).rejects.toThrow(MISSING_MESSAGE);
    await expect(running.exited).rejects.toThrow(MISSING_MESSAGE);
  });

  it('repeats a probe until it succeeds or the time runs out', async () => {
    await using running = start('exec sleep 600');
    let attempts = 0;
    await running.untilReady(() => (++attempts < 3 ? refuse() : Promise.resolve()), { intervalMs: 1 });
    expect(attempts).toBe(3);
    await expect(running.untilReady(refuse, { intervalMs: 1, timeoutMs: 5 })).rejects.toMatchObject({
      message: expect.stringContaining('was not ready within 5 ms'),
      cause: { message: 'refused' },
    });
  });

  it('stops with the given signal, and with SIGTERM on disposal', async () => {
    const killed = start('exec sleep 600');
    expect(killed.isRunning).toBe(true);
    await killed.stop('SIGKILL');
    expect(killed.isRunning).toBe(false);
    expect(await killed.exited).toEqual({ code: null, signal: 'SIGKILL' });

    const disposed = start('exec sleep 600');
    await disposed[Symbol.asyncDispose]();
    expect(disposed.child.signalCode).toBe('SIGTERM');
  });
});
