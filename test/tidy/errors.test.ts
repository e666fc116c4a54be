import { codes, ERRORS, EXIT_CODES } from '@hypersync/base';
import { describe, expect, it } from 'vitest';
import { filesBelow, read } from './source-files.ts';

const sources = ['packages', 'registry', 'installer', 'deployment'].flatMap((root) =>
  filesBelow(root, (path) => path.endsWith('.ts') && path.includes('/src/') && !path.includes('base/src/errors/')),
);
const used = new Set(sources.flatMap((path) => [...read(path).matchAll(/\bcodes\.(\w+)/g)].map((match) => match[1])));

describe('the error table', () => {
  it('gives every code exactly one symbolic name', () => {
    expect(Object.values(codes).toSorted()).toEqual(Object.keys(ERRORS).toSorted());
  });

  it('has no code that the source never uses', () => {
    expect(Object.keys(codes).filter((name) => !used.has(name))).toEqual([]);
  });

  it('is referred to by symbolic name, not by number', () => {
    // The dashboard and the examples are written like external programs, which see only the numbers.
    const internal = sources.filter((path) => !/\/(dashboard|examples|generated)\b/.test(path));
    expect(internal.filter((path) => /'HS-\d{4}'/.test(read(path)))).toEqual([]);
  });

  it.each(Object.entries(ERRORS))('%s has a title, a cause, a hint and valid status codes', (_code, row) => {
    expect(row.title).toMatch(/^[A-Z][^.]{3,70}$/);
    expect(row.cause).toMatch(/^.{20,}\.$/s);
    expect(row.hint).toMatch(/^.{10,}\.$/s);
    expect(Object.keys(EXIT_CODES).map(Number)).toContain(row.exit);
    expect(row.http).toBeGreaterThanOrEqual(400);
    expect(row.http).toBeLessThan(600);
  });

  it('leaves no bare Error in product code (TypeError and RangeError are for programming errors)', () => {
    const bare = sources.flatMap((path) =>
      /packages\/(sdk\/(testkit|consensus-kit|interface)|benchmark|mechanisms|base)\//.test(path)
        ? []
        : read(path)
            .split('\n')
            .map((line, index) => ({ line: line.trim(), where: `${path}:${index + 1}` }))
            .filter(({ line }) => /\bthrow new Error\(/.test(line)),
    );
    expect(bare).toEqual([]);
  });
});
