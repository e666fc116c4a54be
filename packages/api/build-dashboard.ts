import { readdirSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';

const SOURCES = new URL('src/dashboard/', import.meta.url);

/**
 * Returns the source of the module that holds the dashboard's files. The browser runs the modules of `src/dashboard`
 * with only types, comments and indentation removed, so no bundler is needed and the served code stays readable.
 */
export function buildDashboard(): string {
  const names = readdirSync(SOURCES).filter((name) => /\.(ts|css|html|svg)$/.test(name));
  const files = names.sort().map((name) => {
    const source = readFileSync(new URL(name, SOURCES), 'utf8');
    return [name.replace(/\.ts$/, '.js'), name.endsWith('.ts') ? scriptOf(source) : withoutMargins(source)];
  });
  return [
    '// Generated from src/dashboard by generate.ts; do not edit.',
    '/* oxlint-disable */',
    '// oxfmt-ignore',
    `export const DASHBOARD_FILES: Readonly<Record<string, string>> = ${JSON.stringify(Object.fromEntries(files))};`,
    '',
  ].join('\n');
}

function scriptOf(source: string): string {
  const stripped = stripTypeScriptTypes(source.replaceAll(/^ *\/\*\*[^]*?\*\/$/gm, ''));
  return withoutMargins(stripped.replaceAll(/from '(\.\/[\w-]+)\.ts'/g, "from '$1.js'").replaceAll(/^ *\/\/.*$/gm, ''));
}

/** Strips indentation and blank lines. This is safe because no string in the dashboard spans lines. */
function withoutMargins(text: string): string {
  const lines = text.split('\n').map((line) => line.trim().replaceAll(/ {2,}/g, ' '));
  return lines.filter((line) => line !== '').join('\n');
}
