import type { Browser, BrowserType } from 'playwright-core';
import { firefox } from 'playwright-for-esr';
import { launchChromium } from './chromium.ts';

/** The browsers that the pages support, for `describe.each`. */
export const BROWSERS = [
  { name: 'Chromium', launch: launchChromium },
  { name: 'Firefox', launch: launchFirefox },
] as const;

/**
 * Starts Debian's Firefox. It lacks Playwright's patches, so the channel `moz-firefox` drives it over WebDriver BiDi.
 * That needs Playwright 1.64, because later releases send `emulation.setMediaFeaturesOverride`, which ESR 153 lacks.
 */
function launchFirefox(): Promise<Browser> {
  return (firefox as unknown as BrowserType).launch({
    channel: 'moz-firefox',
    executablePath: '/usr/bin/firefox-esr',
    // This variable and the first preference keep Firefox from calling outside hosts.
    env: { ...process.env, MOZ_DISABLE_NONLOCAL_CONNECTIONS: '1' },
    firefoxUserPrefs: {
      'network.dns.disabled': true,
      // Each further process costs more time than most tests.
      'fission.autostart': false,
      'dom.ipc.processCount': 1,
      'dom.ipc.keepProcessesAlive.web': 1,
      'dom.ipc.processPrelaunch.enabled': false,
      'browser.newtab.preload': false,
      'browser.tabs.remote.separatePrivilegedContentProcess': false,
      'extensions.webextensions.remote': false,
      'network.process.enabled': false,
      // Without a GPU, so do animations.
      'ui.caretBlinkTime': 0,
      'ui.prefersReducedMotion': 1,
      // Automation turns off the question before a page is unloaded.
      'dom.disable_beforeunload': false,
    },
  });
}
