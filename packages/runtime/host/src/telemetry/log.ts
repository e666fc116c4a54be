import type { NodeId } from '@hypersync/interface';
import type { NodeEvent } from '../epoch/node-event.ts';
import { describeEvent } from './event-texts.ts';

/** A structured logger, compatible with pino. */
export interface Log {
  debug(facts: object, message: string): void;
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}

export const LOG_LEVELS = ['debug', 'info', 'warn', 'error'] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/**
 * Creates a logger that writes one JSON object per line, with `time`, `level`, `node`, `event` (a stable ID), the
 * event's facts and `msg`.
 */
export async function openLog(options: {
  readonly node: NodeId;
  readonly level?: LogLevel;
  readonly out: { write(line: string): unknown };
}): Promise<Log> {
  const { pino, stdTimeFunctions } = await import('pino');
  const { node, level = 'info', out } = options;
  const log: Log = pino(
    {
      level,
      base: { node },
      timestamp: stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    { write: (line: string) => void out.write(line) },
  );
  return log;
}

/** Returns a `witness` for `createNode` that logs every event except decisions, which the audit log covers. */
export function logEvents(log: Log): (event: NodeEvent) => void {
  return (event) => {
    if (event.type === 'decision') return;
    const { id, level, text, facts } = describeEvent(event);
    log[level]({ event: id, ...facts }, text);
  };
}
