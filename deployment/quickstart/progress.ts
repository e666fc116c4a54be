import { styleText } from 'node:util';

/** Progress output: numbered steps, each followed by its notes. */
export interface Progress {
  step<T>(title: string, body: (note: (text: string) => void) => Promise<T>): Promise<T>;
  say(text: string): void;
}

/** How often a running step shows its time: on a terminal, and in a log. */
const LIVE_TICK_MS = 1000;
const LOG_TICK_MS = 10_000;
const CLEAR_LINE = '\r\u001b[2K';

/**
 * Creates the progress output. A terminal shows the running step with its time, and then overwrites it. Other outputs
 * get each step when it ends, and a line now and then during a long one.
 */
export function createProgress(output: NodeJS.WriteStream, total: number): Progress {
  let number = 0;
  const live = output.isTTY && process.env['TERM'] !== 'dumb';
  const paint = (style: Parameters<typeof styleText>[0], text: string): string =>
    styleText(style, text, { stream: output });
  return {
    say: (text) => void output.write(`${text}\n`),
    step: async (title, body) => {
      number++;
      const label = `${String(number).padStart(2)}/${total} ${title}`;
      const notes: string[] = [];
      const start = performance.now();
      const tick = (): void => {
        const time = ` ... ${Math.round((performance.now() - start) / 1000)} s`;
        // A line that wraps could not be overwritten.
        const fitted = label.slice(0, (output.columns || 80) - time.length - 4);
        output.write(live ? `${CLEAR_LINE}   ${paint('dim', fitted + time)}` : `   ${label}${time}\n`);
      };
      if (live) tick();
      const timer = setInterval(tick, live ? LIVE_TICK_MS : LOG_TICK_MS);
      const end = (mark: string): void => {
        clearInterval(timer);
        const seconds = ((performance.now() - start) / 1000).toFixed(1);
        output.write(`${live ? CLEAR_LINE : ''}${mark} ${label} ${paint('dim', `${seconds} s`)}\n`);
        for (const note of notes) output.write(`        ${note}\n`);
      };
      try {
        const result = await body((text) => void notes.push(text));
        end(paint('green', 'ok'));
        return result;
      } catch (error) {
        end(paint('red', 'no'));
        throw error;
      }
    },
  };
}
