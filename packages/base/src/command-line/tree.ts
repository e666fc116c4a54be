/** The parts of a commander `Option` that this package needs. */
export interface Flag {
  readonly flags: string;
  readonly long?: string | undefined;
  readonly short?: string | undefined;
  /** Whether a value must follow. */
  readonly required: boolean;
  readonly variadic: boolean;
  /** Set if the flag has choices, or collects its values. */
  readonly parseArg?: unknown;
  readonly argChoices?: readonly string[] | undefined;
}

/** The parts of a commander `Command` that this package needs. */
export interface CommandNode {
  readonly parent: CommandNode | null;
  readonly commands: readonly CommandNode[];
  readonly options: readonly Flag[];
  readonly registeredArguments: readonly { readonly variadic: boolean; name(): string }[];
  name(): string;
  addHelpText(position: 'afterAll', text: (context: { readonly command: CommandNode }) => string): unknown;
  error(message: string): never;
}

/** What a program accepts beyond the names in its help. A command is named by its path, such as `members add`. */
export interface Spellings {
  /** Other names and likely guesses, each with the command that it runs. */
  readonly aliases: Readonly<Record<string, string>>;
  /** Other names of flags, each with the flags that it may stand for. The first that the command has is used. */
  readonly flagAliases?: Readonly<Record<string, readonly string[]>>;
  /** Guesses that are ambiguous or need other arguments, each with the command lines to suggest. */
  readonly suggestions?: Readonly<Record<string, readonly string[]>>;
  /** What a group runs without a subcommand: the first of these that takes the given flags and arguments. */
  readonly defaults?: Readonly<Record<string, readonly string[]>>;
  /**
   * The flags, and the commands with only such flags, that say how the program runs and not what it acts on. Their last
   * value counts, so that a caller can override a wrapper script. Any other flag takes only one value.
   */
  readonly overridable?: readonly string[];
}

/** Returns the names that lead to a command, without the program's name. */
export function pathOf(command: CommandNode): readonly string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

/** Returns the position among a command's arguments at which a program for it to run begins, or -1. */
export function childCommandPlaceIn({ registeredArguments }: CommandNode): number {
  return registeredArguments.findIndex((argument) => argument.variadic && argument.name() === 'command');
}

/** Lists a command and all its subcommands, at any depth. */
export function withDescendants<C extends { readonly commands: readonly C[] }>(command: C): readonly C[] {
  return [command, ...command.commands.flatMap((child) => withDescendants(child))];
}
