/** @file What the agent and the forge share as long-running processes: the log, readiness and the orderly stop. */
import type { Log, LogFields, LogLevel } from '@hypersync/federation';
import { aborted, type Context } from '../../context.ts';
import { plain, type Result } from '../../report.ts';
import { notifySystemd } from '../../systemd.ts';

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** Opens a log on stderr: text lines in a terminal, and otherwise JSON in the format of a node's log. */
export function openLog({ environment, report }: Context, node: string, lowest: LogLevel): Log {
  const { stderr, clock } = environment;
  const { dim, red, yellow } = report.style;
  const paint = { debug: dim, info: (text: string) => text, warn: yellow, error: red };
  const isText = stderr.isTTY === true && report.form === 'text';
  return (level, message, fields = {}) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(lowest)) return;
    const time = new Date(clock.now()).toISOString();
    if (isText) stderr.write(`${dim(time.slice(11, 19))} ${paint[level](message)}${dim(fieldsText(fields))}\n`);
    else stderr.write(`${JSON.stringify({ level, time, node, ...fields, msg: message })}\n`);
  };
}

function fieldsText(fields: LogFields): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return plain(given.map(([name, value]) => ` ${name}=${JSON.stringify(value)}`).join(''));
}

/** Prints that the service has started, tells systemd, and waits for SIGTERM or SIGINT. */
export async function runUntilStopped(context: Context, log: Log, started: Result, text: string): Promise<void> {
  context.report.item(started, text);
  await waitUntilStopped(context, log, text);
}

/** Tells systemd that the service is ready, and returns the status of `work`, or 0 on SIGTERM or SIGINT. */
export async function waitUntilStopped(
  { environment }: Context,
  log: Log,
  summary: string,
  work?: Promise<number>,
): Promise<number> {
  await notifySystemd(environment, 'ready', summary);
  const interrupted = aborted(environment.interrupted).then(() => 0);
  const status = await Promise.race([interrupted, work ?? interrupted]);
  if (environment.interrupted.aborted) log('info', 'Stopping on request.');
  await notifySystemd(environment, 'stopping', 'Stopping');
  return status;
}
