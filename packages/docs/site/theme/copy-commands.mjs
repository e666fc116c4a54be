/** A line after a prompt, with its continuation lines and its here-document. */
const COMMAND = /^\$ (.*<<-?\s*'?(\w+)'?.*\n[^]*?^\2$|(?:.*[\\|]\n)*.*)/gm;

/**
 * Makes the copy button of a terminal session copy its commands, without prompts and output. VitePress copies the text
 * of the second element after the button, so one with the commands stands there while it handles the click.
 */
export function copyCommands({ target }) {
  if (!target.matches('.language-console > button.copy')) return;
  const session = target.parentElement.querySelector('pre');
  const commands = [...session.textContent.matchAll(COMMAND)].map(([, command]) => command);
  if (commands.length === 0) return;
  const copy = Object.assign(document.createElement('div'), { hidden: true, textContent: commands.join('\n') });
  session.before(copy);
  setTimeout(() => copy.remove());
}
