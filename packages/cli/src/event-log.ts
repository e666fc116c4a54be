import { LOG_LEVELS, openLog, type Log, type LogLevel } from '@hypersync/host';
import type { Context } from './context.ts';
import { plain } from './report.ts';
import { stderrAt } from './service/journal.ts';

/** Opens a node's log on stderr: text lines in a terminal and in the journal, and JSON otherwise for log collectors. */
export async function openEventLog(context: Context, node: string, level: LogLevel): Promise<Log> {
  const { environment, report } = context;
  const { stderr, clock, hasJournal = false } = environment;
  if (report.form === 'json' || (stderr.isTTY !== true && !hasJournal)) {
    const write = (line: string): unknown => stderrAt(environment, levelOf(line)).write(line);
    return openLog({ node, level, out: hasJournal ? { write } : stderr });
  }

  const { dim, red, yellow } = report.style;
  const paint = { debug: dim, info: (text: string) => text, warn: yellow, error: red };
  const say =
    (of: LogLevel) =>
    ({ code }: { readonly code?: unknown }, message: string): void => {
      if (LOG_LEVELS.indexOf(of) < LOG_LEVELS.indexOf(level)) return;
      const text = plain(message);
      if (hasJournal) {
        const remark = typeof code === 'string' && !text.includes(code) ? ` (${code})` : '';
        stderrAt(environment, of).write(`${text}${remark}\n`);
        return;
      }
      const time = new Date(clock.now()).toISOString().slice(11, 19);
      stderr.write(`${dim(time)} ${paint[of](text)}\n`);
    };
  return { debug: say('debug'), info: say('info'), warn: say('warn'), error: say('error') };
}

const levelOf = (line: string): LogLevel => LOG_LEVELS.find((one) => line.startsWith(`{"level":"${one}"`)) ?? 'info';
