/** @file What the agent and the forge share as long-running processes: the log, readiness and the orderly stop. */
import type { Log, LogFields, LogLevel } from '@hypersync/federation';
import { aborted, type Context } from '../../context.ts';
import { plain } from '../../report.ts';
import { stderrAt } from '../../service/journal.ts';
import { runService, type Service, type ServiceLog } from '../../service/service.ts';

const LEVELS: readonly LogLevel[] = ['debug', 'info', 'warn', 'error'];

/** Opens a log on stderr: text lines in a terminal or the journal, and otherwise JSON as in a node's log. */
export function openLog({ environment, report }: Context, node: string, lowest: LogLevel): Log {
  const { stderr, clock, hasJournal = false } = environment;
  const { dim, red, yellow } = report.style;
  const paint = { debug: dim, info: (text: string) => text, warn: yellow, error: red };
  const isText = (stderr.isTTY === true || hasJournal) && report.form === 'text';
  return (level, message, fields = {}) => {
    if (LEVELS.indexOf(level) < LEVELS.indexOf(lowest)) return;
    const time = new Date(clock.now()).toISOString();
    const out = stderrAt(environment, level);
    if (!isText) out.write(`${JSON.stringify({ level, time, node, ...fields, msg: message })}\n`);
    else if (hasJournal) out.write(`${plain(message)}${fieldsText(fields)}\n`);
    else out.write(`${dim(time.slice(11, 19))} ${paint[level](message)}${dim(fieldsText(fields))}\n`);
  };
}

function fieldsText(fields: LogFields): string {
  const given = Object.entries(fields).filter(([, value]) => value !== undefined);
  return plain(given.map(([name, value]) => ` ${name}=${JSON.stringify(value)}`).join(''));
}

/** Runs an agent or the forge, which reports to systemd if it is a service. */
export function asService(context: Context, body: (service: Service) => Promise<number>): Promise<number> {
  const log = openLog(context, '', 'info');
  const serviceLog: ServiceLog = (level, event, message) =>
    log(level, message, context.report.form === 'json' ? { event } : {});
  return runService(context, serviceLog, body);
}

interface Running {
  readonly service: Service;
  readonly log: Log;
  /** Returns the present state in one line. */
  readonly describe: () => string;
}

/** Tells systemd that the service is ready, and returns the status of `work`, or 0 on SIGTERM or SIGINT. */
export async function waitUntilStopped(
  { environment }: Context,
  { service, log, describe }: Running,
  work?: Promise<number>,
): Promise<number> {
  service.running(describe);
  const interrupted = aborted(environment.interrupted).then(() => 0);
  const status = await Promise.race([interrupted, work ?? interrupted]);
  if (environment.interrupted.aborted) log('info', 'Stopping on request.');
  service.stopping('Stopping');
  return status;
}
