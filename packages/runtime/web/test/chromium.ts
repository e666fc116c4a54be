import { existsSync, readFileSync } from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { chromium, type Browser, type Page } from 'playwright-core';

/** The system's Chromium. Debian installs it under the first name, and other distributions under the second. */
const executablePath =
  ['/usr/bin/chromium', '/usr/bin/chromium-browser'].find((path) => existsSync(path)) ?? '/usr/bin/chromium';

/** The features that Playwright disables on Linux. They are repeated because only the last such flag counts. */
const DISABLED_BY_PLAYWRIGHT = [
  'AvoidUnnecessaryBeforeUnloadCheckSync',
  'DestroyProfileOnBrowserClose',
  'HttpsUpgrades',
  'HttpsFirstBalancedModeAutoEnable',
  'LensOverlay',
  'MediaRouter',
  'PaintHolding',
  'ThirdPartyStoragePartitioning',
  'AvoidCorsURLLoaderRestartOnRedirect',
  'OptimizationHints',
  'NetworkTimeServiceQuerying',
  'AimEnabled',
  'PreconnectToSearch',
];
/** Each new window loads two pages for its address bar, which take more time than most pages under test. */
const ADDRESS_BAR_PAGES = ['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup'];

export function launchChromium(): Promise<Browser> {
  const disabled = [...DISABLED_BY_PLAYWRIGHT, ...ADDRESS_BAR_PAGES];
  const noOutsideHosts = '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.*, EXCLUDE localhost';
  return chromium.launch({
    executablePath,
    args: ['--no-sandbox', noOutsideHosts, `--disable-features=${disabled.join()}`],
  });
}

const source = readFileSync(new URL('browser/accessibility.ts', import.meta.url), 'utf8');
const check = stripTypeScriptTypes(source.replace('export ', ''));

/** Returns the accessibility problems of the page as it is now. */
export const accessibilityProblems = (page: Page): Promise<string[]> => page.evaluate(`(${check})()`);
