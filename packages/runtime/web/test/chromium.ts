import { existsSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import type { Page } from 'playwright-core';

/** The system's Chromium. Debian installs it under the first name, and other distributions under the second. */
export const executablePath =
  ['/usr/bin/chromium', '/usr/bin/chromium-browser'].find((path) => existsSync(path)) ?? '/usr/bin/chromium';

const source = readFileSync(new URL('browser/accessibility.ts', import.meta.url), 'utf8');
const check = stripTypeScriptTypes(source.replace('export ', ''));

/** Returns the accessibility problems of the page as it is now. */
export const accessibilityProblems = (page: Page): Promise<string[]> => page.evaluate(`(${check})()`);
