import { codes, HyperSyncError } from '@hypersync/base';
import { LOG_LEVELS, type Log, type LogLevel } from '@hypersync/host';

const SILENT: Log = { debug() {}, info() {}, warn() {}, error() {} };

/**
 * Wraps an application's logger, so that its failure cannot fail a request or the shutdown. The first failure is
 * reported as a process warning.
 * @throws HS-1007 if it lacks a method.
 */
export function applicationLog(given: Log | undefined): Log {
  const log = given ?? SILENT;
  const missing = LOG_LEVELS.filter((level) => typeof log[level] !== 'function');
  if (missing.length > 0) {
    throw new HyperSyncError(
      codes.invalidConfiguration,
      `The option "log" lacks these methods: ${missing.join(', ')}.`,
      {
        hint: 'Pass a logger such as that of pino, or console.',
      },
    );
  }

  let hasWarned = false;
  const write = async (level: LogLevel, facts: object, message: string): Promise<void> => {
    try {
      // The method may return a promise, although its type does not say so.
      await Promise.resolve(log[level](facts, message));
    } catch (error) {
      if (!hasWarned) process.emitWarning(`The logger of serveNode failed: ${String(error)}`);
      hasWarned = true;
    }
  };
  const method =
    (level: LogLevel) =>
    (facts: object, message: string): void =>
      void write(level, facts, message);
  return { debug: method('debug'), info: method('info'), warn: method('warn'), error: method('error') };
}
