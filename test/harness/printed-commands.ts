/** A command starts with one of these programs, and ends where the sentence goes on. */
const COMMAND = /\b(?:sudo|docker|kubectl|helm) .*?(?=, |\.(?:\s|$)| on (?:the|its|each|every|one|a)\b| to see |$)/gm;

/** Returns the commands that a message prints after these words, exactly as they are printed. */
export function printedCommands(message: string, after: string): readonly [string, ...string[]] {
  const commands = message.includes(after) ? message.slice(message.indexOf(after)).match(COMMAND) : null;
  if (commands === null) throw new Error(`No command follows "${after}" in: ${message}`);
  return [commands[0], ...commands.slice(1)];
}
