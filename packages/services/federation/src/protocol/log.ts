export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

export type LogFields = Readonly<Record<string, string | number | boolean | null | undefined>>;

/** Writes one log entry. `message` is a constant text that one can search for; everything variable goes in `fields`. */
export type Log = (level: LogLevel, message: string, fields?: LogFields) => void;

/** Discards every entry. */
export const noLog: Log = () => undefined;
