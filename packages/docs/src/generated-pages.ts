import { ERRORS, EXIT_CODES, LIMITS, type ErrorCode } from '@hypersync/base';

/** Maps the path of each generated page, relative to `packages/docs/`, to its text. */
export function generatedPages(): ReadonlyMap<string, string> {
  return new Map([
    ['errors/README.md', errorList()],
    ['reference/exit-codes.md', exitCodes()],
    ['reference/limits.md', limits()],
  ]);
}

/**
 * Returns a page for each error code, by its file name. The published manual has these pages so that a code has an
 * address of its own. Git holds only the list of all codes, so pages in Git link to that list.
 */
export function errorPages(): ReadonlyMap<string, string> {
  return new Map(errorCodes().map((code) => [`${code}.md`, `${MARK}\n${explainError(code)}`]));
}

/** Returns the Markdown link to an error code from a page in `reference/`. */
export function errorLink(code: ErrorCode): string {
  return `[${code}](../errors/README.md#${code.toLowerCase()})`;
}

const MARK = '<!-- Generated from the tables in packages/base by `npm run docs`. Do not edit. -->';

/** Definitions of the project's own terms. Readers reach an error page from a message, without the glossary at hand. */
const TERMS: readonly (readonly [RegExp, string])[] = [
  [/\bmechanism/i, 'A mechanism is a consensus protocol, such as Raft, that is installed as a plugin.'],
  [
    /\bgeneration/i,
    'A generation is one numbered set of installed packages. Each installation or upgrade creates one.',
  ],
  [
    /\bepoch/i,
    'An epoch is a numbered period in which a cluster keeps the same protocol and members. It is not a Raft term.',
  ],
];

function errorCodes(): ErrorCode[] {
  return (Object.keys(ERRORS) as ErrorCode[]).sort();
}

/** Returns the Markdown page of an error code. `hypersync explain` prints the same text. */
export function explainError(code: ErrorCode): string {
  const row = ERRORS[code];
  return [
    `# ${code}: ${row.title}`,
    '',
    `**Why it happens.** ${row.cause}`,
    '',
    `**What to do.** ${row.hint}`,
    '',
    ...TERMS.filter(([term]) => term.test(`${row.title} ${row.cause} ${row.hint}`)).flatMap(([, text]) => [text, '']),
    `The exit code is ${row.exit} (${EXIT_CODES[row.exit]}) and the HTTP status is ${row.http}.`,
    '',
  ].join('\n');
}

function errorList(): string {
  const sections = errorCodes().map((code) => {
    const { title, cause, hint, exit, http } = ERRORS[code];
    return `## ${code}\n\n**${title}** (exit code ${exit}, HTTP status ${http}). ${cause} **What to do:** ${hint}\n`;
  });
  return [
    MARK,
    '# Error codes',
    '',
    'A released code never changes its meaning. `hypersync explain CODE` prints the same explanation as this page, and the',
    '[glossary](../concepts/glossary.md) defines its terms.',
    '',
    ...sections,
  ].join('\n');
}

function exitCodes(): string {
  const rows = Object.entries(EXIT_CODES).map(([code, meaning]) => {
    const users = errorCodes().filter((error) => ERRORS[error].exit === Number(code));
    return `| ${code} | ${meaning} | ${users.map(errorLink).join(' ')} |`;
  });
  return [
    MARK,
    '# Exit codes',
    '',
    'All programs use the same exit codes.',
    '',
    '| Exit code | Meaning | Errors |',
    '|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}

function limits(): string {
  const rows = Object.entries(LIMITS).map(([name, value]) => `| \`${name}\` | ${value} |`);
  return [
    MARK,
    '# Input limits',
    '',
    'Values are in bytes unless the name says otherwise. [limits.ts](../../base/src/limits.ts) describes each limit.',
    '',
    '| Limit | Value |',
    '|---|---|',
    ...rows,
    '',
  ].join('\n');
}
