import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Browser, Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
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

it.each([
  ['HS-2058', 'errors/HS-2058.html'],
  ['migrate', 'operations/migration.html'],
])('a search for %s finds %s', async (query, path) => {
  await open('');
  await page.getByRole('button', { name: 'Search' }).click();
  await page.locator('#localsearch-input').fill(query);
  await page.locator(`a.result[href*="${path}"]`).first().click();
  await page.waitForURL((url) => url.pathname.endsWith(path));
});

it('every diagram is drawn', async () => {
  const counts = [...readManual(ownCheckout())]
    .map(([place, bytes]) => [place, Buffer.from(bytes).toString().split('```mermaid').length - 1] as const)
    .filter(([, count]) => count > 0);
  expect(counts).not.toEqual([]);
  for (const [place, count] of counts) {
    await open(place.replace(/\.md$/, '.html'));
    await page
      .locator('.diagram > svg')
      .nth(count - 1)
      .waitFor();
  }
});

it('the copy button of a terminal session copies only its commands', async () => {
  await open('tutorials/first-cluster.html');
  const session = page.locator('.language-console').first();
  const commands = (await session.locator('pre').innerText()).match(/(?<=^\$ ).*/gm);
  await session.hover();
  await session.locator('button.copy').click();
  await expect.poll(() => page.evaluate('navigator.clipboard.readText()')).toBe(commands!.join('\n'));
});

it('has the license notices of the libraries that browsers get', () => {
  expect(readFileSync(join(out, 'THIRD-PARTY-NOTICES'), 'utf8')).toMatch(
    /^@mermaid-js\/tiny [^]*^@vue\/runtime-core /m,
  );
});
