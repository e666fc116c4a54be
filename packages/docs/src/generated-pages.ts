import { ERRORS, EXIT_CODES, LIMITS, type ErrorCode } from '@hypersync/base';

/** Maps the path of each generated page, relative to `packages/docs/`, to its text. */
export function generatedPages(): ReadonlyMap<string, string> {
  const pages = new Map<string, string>();
  for (const code of errorCodes()) pages.set(`errors/${code}.md`, errorPage(code));
  pages.set('errors/README.md', errorIndex());
  pages.set('reference/exit-codes.md', exitCodes());
  pages.set('reference/limits.md', limits());
  return pages;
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

function errorPage(code: ErrorCode): string {
  return `${MARK}\n${explainError(code)}`;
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

function errorIndex(): string {
  const rows = errorCodes().map(
    (code) => `| [${code}](${code}.md) | ${ERRORS[code].title} | ${ERRORS[code].exit} | ${ERRORS[code].http} |`,
  );
  return [
    MARK,
    '# Error codes',
    '',
    'A released code never changes its meaning.',
    '',
    '| Code | Title | Exit code | HTTP status |',
    '|---|---|---|---|',
    ...rows,
    '',
  ].join('\n');
}

function exitCodes(): string {
  const rows = Object.entries(EXIT_CODES).map(([code, meaning]) => {
    const users = errorCodes().filter((error) => ERRORS[error].exit === Number(code));
    return `| ${code} | ${meaning} | ${users.map((error) => `[${error}](../errors/${error}.md)`).join(' ')} |`;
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
