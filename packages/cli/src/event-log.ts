import { LOG_LEVELS, openLog, type Log, type LogLevel } from '@hypersync/host';
import type { Context } from './context.ts';
import { plain } from './report.ts';

/** Opens a node's log on stderr: text lines in a terminal, and JSON otherwise for log collectors. */
export async function openEventLog({ environment, report }: Context, node: string, level: LogLevel): Promise<Log> {
  const { stderr, clock } = environment;
  if (stderr.isTTY !== true || report.form === 'json') return openLog({ node, level, out: stderr });
  const { dim, red, yellow } = report.style;
  const paint = { debug: dim, info: (text: string) => text, warn: yellow, error: red };
  const say =
    (of: LogLevel) =>
    (_: object, message: string): void => {
      if (LOG_LEVELS.indexOf(of) < LOG_LEVELS.indexOf(level)) return;
      const time = new Date(clock.now()).toISOString().slice(11, 19);
      stderr.write(`${dim(time)} ${paint[of](plain(message))}\n`);
    };
  return { debug: say('debug'), info: say('info'), warn: say('warn'), error: say('error') };
}
