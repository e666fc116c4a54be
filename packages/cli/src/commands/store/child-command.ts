import { GuardedCommand, type GuardOptions, type Outcome } from '@hypersync/base/command-guard';

const FORWARDED = ['SIGINT', 'SIGTERM', 'SIGHUP', 'SIGQUIT', 'SIGUSR1', 'SIGUSR2', 'SIGWINCH'] as const;

/**
 * Runs a guarded command with the standard streams of this process, and forwards signals to it. The command has its own
 * session, so a signal from the terminal reaches it only once.
 */
export async function runChild(argv: readonly string[], options: GuardOptions, lost: AbortSignal): Promise<Outcome> {
  const command = new GuardedCommand(argv, { ...options, stdin: 'inherit' });
  const stop = (): void => command.stop();
  const forward = (signal: NodeJS.Signals): void => command.signal(signal);
  // Suspending this process would stop the renewals, and so end the command.
  const ignore = (): void => {};
  lost.addEventListener('abort', stop);
  for (const signal of FORWARDED) process.on(signal, forward);
  process.on('SIGTSTP', ignore);
  try {
    return await command.ended;
  } finally {
    lost.removeEventListener('abort', stop);
    for (const signal of FORWARDED) process.off(signal, forward);
    process.off('SIGTSTP', ignore);
  }
}
