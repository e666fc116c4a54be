import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import { filesBelow, read, ROOT } from './source-files.ts';

const pages = filesBelow('.', (path) => path.endsWith('.md'));

const withoutCodeBlocks = (page: string) => read(page).replaceAll(/^ *```.*?^ *```/gms, '');

/** Returns the anchors that Markdown renderers derive from a page's headings. */
function anchorsOf(page: string) {
  const headings = [...withoutCodeBlocks(page).matchAll(/^#+ (.+)$/gm)];
  return headings.map(([, text = '']) =>
    text
      .toLowerCase()
      .replaceAll(/[^\p{L}\d _-]/gu, '')
      .replaceAll(' ', '-'),
  );
}

function linksOf(page: string) {
  const links = withoutCodeBlocks(page)
    .replaceAll(/`[^`\n]*`/g, '')
    .matchAll(/\]\((?!https?:)([^)#]*)(?:#([^)]*))?\)/g);
  return [...links].map(([, path, anchor]) => ({ page, target: path ? join(dirname(page), path) : page, anchor }));
}

it('every link in a Markdown page leads to an existing file and heading', () => {
  const broken = pages
    .flatMap(linksOf)
    .filter(({ target, anchor }) => !existsSync(join(ROOT, target)) || (anchor && !anchorsOf(target).includes(anchor)));
  expect(broken.map(({ page, target, anchor }) => `${page} -> ${target}#${anchor ?? ''}`)).toEqual([]);
});

it('no link leads to a file that only the set-up writes, so that the manual can be read in the repository', () => {
  const flags = ['--others', '--ignored', '--exclude-standard', '--directory'];
  const ignored = execFileSync('git', ['ls-files', ...flags], { cwd: ROOT, encoding: 'utf8' }).split('\n');
  const isIgnored = (target: string) =>
    ignored.some((path) => path === target || (path.endsWith('/') && target.startsWith(path)));
  expect(isIgnored('packages/docs/errors/HS-1001.md')).toBe(true);
  expect(pages.flatMap(linksOf).filter(({ target }) => isIgnored(target))).toEqual([]);
});

it('the index of the manual links to every written page', () => {
  const index = 'packages/docs/README.md';
  const linked = new Set([index, ...linksOf(index).map(({ target }) => target)]);
  const manual = pages.filter((page) => /^packages\/docs\/(?!errors|benchmarks|changelog|contributing)/.test(page));
  expect(manual.filter((page) => !linked.has(page))).toEqual([]);
});
