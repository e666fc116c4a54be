import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser, Locator, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest';
import { launchChromium } from '../../../../runtime/web/test/chromium.ts';
import { writeFiles } from '../../src/build/write-files.ts';
import { manualPlaces, readManual } from '../../src/manual/pages.ts';
import { siteFiles } from '../../src/manual/site.ts';
import { ownCheckout } from '../../src/own-checkout.ts';

const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const root = mkdtempSync(join(tmpdir(), 'site-'));
const out = join(root, 'manual');
const fileOf = ({ pathname }: URL) => join(root, pathname.replace(/\/$/, '/index.html'));
const server = createServer((request, response) => {
  const file = fileOf(new URL(request.url!, site));
  if (existsSync(file))
    response.setHeader('content-type', TYPES[extname(file)] ?? 'text/plain').end(readFileSync(file));
  else response.writeHead(404).end();
});
const problems: string[] = [];
let site: string;
let browser: Browser;
let page: Page;

/**
 * Copies the manual's sources. Two thirds of the pages each describe one error code in the same form, and a page costs
 * more than its text, so all but one of those are joined into a single page.
 */
function copySources(): string {
  const [checkout, copy] = [ownCheckout(), join(root, 'checkout')];
  const read = (path: string): Buffer => readFileSync(join(checkout, path));
  const paths = [...manualPlaces(checkout).keys(), ...siteFiles(checkout)];
  const joined = paths.filter((path) => /\/errors\/HS-(?!2058)\d+\.md$/.test(path));
  const files = new Map(paths.filter((path) => !joined.includes(path)).map((path) => [path, read(path)]));
  files.set(joined[0]!, Buffer.from(joined.map(read).join('\n')));
  writeFiles(copy, files);
  mkdirSync(join(copy, 'packages/mechanisms'), { recursive: true });
  return copy;
}

beforeAll(async () => {
  mkdirSync(out);
  for (const name of ['.hyper-publish-site', 'removed.html', 'robots.txt'])
    writeFileSync(join(out, name), 'removed.html');
  const main = join(import.meta.dirname, '../../src/main.ts');
  const args = [main, 'manual', '--source', copySources(), '--out', out, '--base', '/manual'];
  // VitePress keeps most of what it allocates, so frequent collections only cost time.
  const env = { ...process.env, NODE_OPTIONS: '--max-semi-space-size=64' };
  await promisify(execFile)(process.execPath, args, { env });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  site = `http://127.0.0.1:${(server.address() as AddressInfo).port}/manual/`;
  browser = await launchChromium();
  page = await browser.newPage({ permissions: ['clipboard-read', 'clipboard-write'] });
  page.setDefaultTimeout(120_000);
  page.on('request', (request) => request.url().startsWith(site) || problems.push(request.url()));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('pageerror', ({ message }) => problems.push(message));
}, 900_000);

afterEach(() => expect(problems.splice(0), 'errors, and requests to other hosts').toEqual([]));

afterAll(async () => {
  await browser?.close();
  server.close();
  rmSync(root, { recursive: true });
});

async function open(path: string) {
  await page.goto(site + path);
  await page.waitForFunction('document.querySelector("#app").__vue_app__ !== undefined');
}

it("a new build removes the earlier one's files, and keeps the vendor's own", () => {
  expect(['removed.html', 'robots.txt'].filter((name) => existsSync(join(out, name)))).toEqual(['robots.txt']);
});

it('every link and image of every page leads to a file and a heading of the site', () => {
  const addresses = globSync('**/*.html', { cwd: out }).flatMap((path) => {
    const found = readFileSync(join(out, path), 'utf8').matchAll(
      /<\w+ [^>]*?\b(?:href|src)="(?!data:|https:)([^"]+)"/g,
    );
    return [...found].map(([, address]) => new URL(address!, site + path).href);
  });
  const exists = (url: URL) =>
    existsSync(fileOf(url)) &&
    (url.hash === '' || readFileSync(fileOf(url)).includes(`id="${decodeURIComponent(url.hash.slice(1))}"`));
  expect(addresses).toContain(`${site}operations/migration.html`);
  expect([...new Set(addresses)].filter((address) => !exists(new URL(address)))).toEqual([]);
});

it('the navigation is by reader', async () => {
  await open('');
  const menu = page.locator('.VPNavBarMenu a');
  expect(await menu.allInnerTexts()).toEqual(expect.arrayContaining(['Developers', 'Operators', 'Vendors']));
  await menu.getByText('Developers').click();
  await page.waitForURL('**/applications/client.html');
});

async function search(query: string): Promise<Locator> {
  const input = page.locator('#localsearch-input');
  const results = page.locator('a.result');
  if (!(await input.isVisible())) await page.getByRole('button', { name: 'Search' }).click();
  await input.fill('');
  await results.first().waitFor({ state: 'detached' });
  await input.fill(query);
  return results;
}

/** The manual's Markdown, by the path of each built page. The pages of single error codes are left out. */
const PAGES = [...readManual(ownCheckout())]
  .filter(([place]) => place.endsWith('.md') && !place.startsWith('errors/HS-'))
  .map(([place, bytes]) => ({ path: place.replace(/\.md$/, '.html'), text: Buffer.from(bytes).toString() }));

it('a search for a subject finds its guide', async () => {
  await open('');
  await (await search('migrate')).and(page.locator('[href*="operations/migration.html"]')).first().click();
  await page.waitForURL((url) => url.pathname.endsWith('operations/migration.html'));
});

it("a search for an error code, however it is typed, finds that code's own page first", async () => {
  await open('');
  for (const query of ['HS-2058', 'hs-2058', 'HS2058', 'hs 2058', '2058', 'error HS-2058: "n1" did not answer'])
    expect(await (await search(query)).first().getAttribute('href'), query).toContain('/errors/HS-2058.html');
  // The codes that the manual mentions most have the most rivals.
  const mentions = Map.groupBy(
    PAGES.flatMap(({ text }) => text.match(/HS-\d{4}/g) ?? []),
    (code) => code,
  );
  for (const [code] of [...mentions].toSorted(([, a], [, b]) => b.length - a.length).slice(0, 3)) {
    const first = await (await search(code)).first().getAttribute('href');
    expect(first).toMatch(new RegExp(`/errors/HS-\\d+\\.html#${code.toLowerCase()}-`));
  }
});

it('every diagram is drawn, and diagrams and charts can be read on a phone', async () => {
  const desktop = page.viewportSize()!;
  onTestFinished(() => page.setViewportSize(desktop));
  await page.setViewportSize({ width: 360, height: 740 });
  const withDiagrams = PAGES.filter(({ text }) => text.includes('```mermaid'));
  expect(withDiagrams).not.toEqual([]);
  for (const { path, text } of withDiagrams) {
    await open(path);
    await page
      .locator('.diagram > svg')
      .nth(text.split('```mermaid').length - 2)
      .waitFor();
    const labelSizes = await page.evaluate<number[]>(`
      [...document.querySelectorAll('.diagram :is(text, p)')].map((label) =>
        parseFloat(getComputedStyle(label).fontSize) * label.closest('svg').getScreenCTM().a)`);
    expect(labelSizes.length).toBeGreaterThan(5);
    expect(Math.min(...labelSizes), path).toBeGreaterThan(11.5);
    expect(await page.evaluate('document.documentElement.scrollWidth'), path).toBe(360);
  }
  await open('benchmarks/comparison.html');
  // The chart is drawn 770 px wide, with labels of 12 px.
  expect((await page.locator('.vp-doc img').boundingBox())!.width).toBeGreaterThanOrEqual(770);
  expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(360);
});

it('the copy button puts the commands of a terminal session on the clipboard, with their bodies', async () => {
  await open('applications/rest.html');
  const session = page.locator('.language-console', { hasText: '/v1/transactions' }).first();
  await session.hover();
  await session.locator('button.copy').click();
  await expect.poll(() => page.evaluate('navigator.clipboard.readText()')).toMatch(/^curl [^]*"compare"[^]*\}'/);
});

/** Returns the commands of a session as bash reads them: after each prompt, the fewest lines that are complete. */
function commandsForBash(session: string): string {
  const isComplete = (text: string): boolean =>
    !text.endsWith('\\') && spawnSync('bash', ['-n'], { input: text }).stderr.length === 0;
  const commands = session
    .split(/^\$ /m)
    .slice(1)
    .map((step) => {
      const lines = step.split('\n');
      return lines.map((_, i) => lines.slice(0, i + 1).join('\n')).find(isComplete) ?? `incomplete: ${step}`;
    });
  return commands.join('\n');
}

/** Sessions in forms that the manual may come to use. */
const HARD_SESSIONS = [
  '$ echo "a\n b\\"" # it\'s one\noutput\n$ true &&\n  echo for done\noutput',
  '$ for i in 1 2; do\n  if true; then\n    echo $(\n date)\n  fi\ndone\noutput',
  '$ cat <<"A" |\nit\'s\nA\n  sort\noutput\n$ cat <<< word \\\n  > file\noutput',
];

it('every block of code is copied whole, and a session without its prompts and output', async () => {
  await open('');
  // The buttons' handlers listen on the window, so the blocks of all pages can be tried on this one.
  const copies = await page.evaluate<[path: string, shown: string, copied: string][]>(`(async () => {
    const copies = [];
    let copied;
    navigator.clipboard.writeText = async (text) => void (copied = text);
    const copy = (path, block) => {
      document.body.append(block);
      block.querySelector('button.copy').click();
      copies.push([path, block.querySelector('pre').textContent, copied]);
      block.remove();
    };
    let template;
    for (const path of ${JSON.stringify(PAGES.filter(({ text }) => text.includes('```')).map(({ path }) => path))}) {
      const html = new DOMParser().parseFromString(await (await fetch(path)).text(), 'text/html');
      template ??= html.querySelector('.language-console')?.cloneNode(true);
      for (const block of html.querySelectorAll('div[class*="language-"]')) copy(path, block);
    }
    for (const session of ${JSON.stringify(HARD_SESSIONS)}) {
      const block = template.cloneNode(true);
      block.querySelector('pre').textContent = session;
      copy('a hard session', block);
    }
    return copies;
  })()`);
  expect(copies.length).toBeGreaterThan(500);
  const expected = (shown: string): string => (/^\$ /m.test(shown) ? commandsForBash(shown) : shown).trim();
  expect(copies.filter(([, shown, copied]) => copied.trim() !== expected(shown))).toEqual([]);
});

it('the membership page leads to the replacement of a host by invitation', async () => {
  await open('operations/membership.html');
  await page.getByRole('link', { name: 'invite --replace' }).click();
  await page.waitForURL('**/founding-and-joining.html#replace-a-lost-host');
});

it('has the license notices of the libraries that browsers get', () => {
  expect(readFileSync(join(out, 'THIRD-PARTY-NOTICES'), 'utf8')).toMatch(
    /^@mermaid-js\/tiny [^]*^@vue\/runtime-core /m,
  );
});
