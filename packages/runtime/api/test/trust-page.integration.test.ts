import { expect, it, vi } from 'vitest';
import { accessibilityProblems, launchChromium } from '../../web/test/chromium.ts';
import { startRunning } from './running.ts';

const additionalEvidence = {
  algorithm: 'ecdsa-p256-sha256',
  hsm: true,
  mlDsaKey: 'plugins-ml-dsa-1',
  timestamps: [{ time: '2030-01-01T00:00:00.000Z', authority: '7df2' }],
  logEntries: [{ log: 'https://log.example', logId: 'ab', index: '7', time: null }],
  identity: { issuer: 'https://ci.example', identity: '<b>release.yml</b>' },
};

it('the trust page shows each plugin’s evidence', async () => {
  await using running = await startRunning({ nodes: 1 });
  const raft = running.host.plugin('raft');
  vi.spyOn(running.host, 'plugin').mockReturnValue({ ...raft, additionalEvidence });
  await using browser = await launchChromium();
  const page = await browser.newPage();
  await page.goto(`${running.apis[0]!.address}#/trust`);
  const row = page.locator('tr:has-text("ml-dsa-87")');
  await row.waitFor();
  expect(await row.locator('div').allTextContents()).toEqual([
    'ecdsa-p256-sha256, key key (HSM)',
    'ml-dsa-87, key plugins-ml-dsa-1',
    '2030-01-01T00:00:00.000Z, certificate 7df2',
    '7 in https://log.example',
    '<b>release.yml</b>, issued by https://ci.example',
  ]);
  expect(await page.textContent('main')).toContain('vendor’s signed statement');
  expect(await accessibilityProblems(page)).toEqual([]);
});
