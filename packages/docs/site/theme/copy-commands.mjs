/** The parts of shell text that decide where a command ends. Any other character is a part of its own. */
const PART = new RegExp(
  [
    /\\[^]|'[^']*'|"(?:\\[^]|[^"\\])*"|(?<=\s)#.*/,
    /(?:\||&&)[ \t]*\n|<<</,
    /<<-?[ \t]*['"\\]?(?<delimiter>[\w-]+)['"]?/,
    /(?<opener>[({]|(?<=(?:^\$|^|[;&|(]|\bdo|\bthen|\belse)[ \t]*)(?:if|for|while|until)(?=\s))/,
    /(?<closer>[)}]|(?<=(?:^|[;&])[ \t]*)(?:fi|done)\b)/,
    /[^]/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'my',
);

/** Returns where the command that starts at `start` ends: at the first line break after which a shell would run it. */
function endOfCommand(session, start) {
  const delimiters = [];
  let depth = 0;
  for (PART.lastIndex = start; PART.lastIndex < session.length;) {
    const { 0: part, groups } = PART.exec(session);
    if (groups.delimiter !== undefined) delimiters.push(groups.delimiter);
    if (groups.opener !== undefined) depth++;
    if (groups.closer !== undefined) depth--;
    if (!part.endsWith('\n') || part === '\\\n') continue;
    for (const delimiter of delimiters.splice(0)) {
      const [document] = new RegExp(`[^]*?^\\t*${delimiter}$\\n?|[^]*`, 'm').exec(session.slice(PART.lastIndex));
      PART.lastIndex += document.length;
    }
    if (part === '\n' && depth <= 0) return PART.lastIndex;
  }
  return session.length;
}

function commandsOf(session) {
  const commands = [];
  for (const prompt = /^\$ /gm; prompt.test(session);) {
    const start = prompt.lastIndex;
    prompt.lastIndex = endOfCommand(session, start);
    commands.push(session.slice(start, prompt.lastIndex).trimEnd());
  }
  return commands;
}

/**
 * Makes the copy button of a terminal session copy its commands, without prompts and output. VitePress copies the text
 * of the second element after the button, so one with the commands stands there while it handles the click.
 */
export function copyCommands({ target }) {
  if (!target.matches('div[class*="language-"] > button.copy')) return;
  const session = target.parentElement.querySelector('pre');
  const commands = commandsOf(session.textContent);
  if (commands.length === 0) return;
  const copy = Object.assign(document.createElement('div'), { hidden: true, textContent: commands.join('\n') });
  session.before(copy);
  setTimeout(() => copy.remove());
}
