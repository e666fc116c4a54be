import { expect, it } from 'vitest';
import { filesBelow, read } from './source-files.ts';

/** The upgrade path, the changelogs and the description of the stored fixtures. */
const HISTORY = /(CHANGELOG|changelog\/[\w.-]+|reference\/older-versions|test\/compat\/README)\.md$/;
const OLD_RELEASE = /(?<![\d.])0\.[1-4]\.0(?!\.?\d)/;
const OLD_FEATURE_VERSION = /feature[ _-]version\W{0,4}[1-4]\b|\b(below|before) feature version/i;

it('no page mentions a release before 0.5.0 or a feature version below 5', () => {
  const mentions = filesBelow('.', (path) => path.endsWith('.md') && !HISTORY.test(path)).flatMap((path) => {
    // A mention may span a link or a line break.
    const text = read(path)
      .replaceAll(/\[|\]\([^)]*\)|\*/g, '')
      .replaceAll(/\s+/g, ' ');
    return [OLD_RELEASE, OLD_FEATURE_VERSION].flatMap((pattern) => {
      const found = pattern.exec(text);
      return found === null ? [] : [`${path}: ${text.slice(Math.max(0, found.index - 40), found.index + 40)}`];
    });
  });
  expect(mentions).toEqual([]);
});

/** Fields such as `$.yanked` keep their stored names, and consent and stake are withdrawn. */
const OTHER_WORD_FOR_RECALL =
  /(?<![.`"])\byank|\bwithdr[ae]w\w*\W+(\w+\W+){0,3}(version|release|plugin|package)|(version|release|plugin|package)s? (\S+ ){0,3}withdr[ae]w/i;

it('pages, help and errors have one word for a recall', () => {
  // The pages of commands and errors are generated from the programs' help and from the error tables.
  const isRead = (path: string): boolean => /\.(md|sh)$/.test(path) && !HISTORY.test(path);
  const lines = filesBelow('.', isRead).flatMap((path) =>
    read(path)
      .split('\n')
      .filter((line) => OTHER_WORD_FOR_RECALL.test(line))
      .map((line) => `${path}: ${line}`),
  );
  expect(lines).toEqual([]);
});
