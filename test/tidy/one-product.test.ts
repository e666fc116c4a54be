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
