/** The server's logger. A pino logger satisfies this interface. */
export interface RegistryLogger {
  info(facts: object, message: string): void;
  warn(facts: object, message: string): void;
  error(facts: object, message: string): void;
}
