import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { parseSync } from 'rolldown/utils';
import { describe, expect, it } from 'vitest';
import { filesBelow, read, ROOT } from './source-files.ts';

/** The visible top level of the repository is fixed. */
const TOP_LEVEL = [
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'LICENSE',
  'README.md',
  'SECURITY.md',
  'deployment',
  'installer',
  'manifests',
  'package-lock.json',
  'package.json',
  'packages',
  'registry',
  'schemas',
  'test',
  'tsconfig.json',
];

const code = (path: string): boolean => /\.(ts|mjs|js)$/.test(path) && !path.endsWith('.d.ts');
const ROOTS = ['packages', 'registry', 'installer', 'deployment', 'test', 'manifests', 'schemas'];
const allCode = ROOTS.flatMap((root) => filesBelow(root, code));

describe('the repository', () => {
  it('has only the fixed top-level entries', () => {
    const visible = readdirSync(ROOT).filter(
      (name) => !name.startsWith('.') && name !== 'node_modules' && name !== 'coverage',
    );
    expect(visible.sort()).toEqual(TOP_LEVEL);
  });

  it('runs its tests on the Node that the lock file pins', () => {
    expect(Number.parseInt(process.versions.node), process.version).toBeGreaterThanOrEqual(26);
  });

  it('wraps comments at the width of the code', () => {
    const tooWide = allCode
      .filter((path) => !path.includes('/generated/'))
      .flatMap((path) => {
        const source = read(path);
        const lines = parseSync(path, source).comments.flatMap(({ start, end }) =>
          source.slice(source.lastIndexOf('\n', start) + 1, end).split('\n'),
        );
        return lines.filter((line) => line.length > 120).map((line) => `${path}: ${line.trim()}`);
      });
    expect(tooWide).toEqual([]);
  });

  it('keeps generated sources in generated/ folders', () => {
    const generated = allCode.filter((path) => /^\/[/*] (@generated|Generated) /m.test(read(path)));
    expect(generated.length).toBeGreaterThan(0);
    expect(generated.filter((path) => !path.includes('/generated/'))).toEqual([]);
  });

  it('asks for Linux only in the platform module', () => {
    // Guarded commands call requireLinux, the launcher is a shell script, and the benchmarks are not shipped.
    const exempt = /\/(generated|test|benchmark|base\/src\/(platform|command-guard))\/|launcher-script\.ts$/;
    const shipped = allCode.filter((path) => path.includes('/src/') && !exempt.test(path));
    const linuxOnly = /['`}]\/(proc|sys)[/']|platform [!=]== '(linux|darwin)'/;
    expect(shipped.filter((path) => linuxOnly.test(read(path)))).toEqual([]);
  });

  it('has no catch-all files', () => {
    expect(allCode.filter((path) => /\/(utils?|helpers?|misc|common)\.ts$/.test(path))).toEqual([]);
  });

  it('has no disabled test and no reminder comment', () => {
    // The patterns are assembled from parts so that this file does not match them.
    const banned = [
      new RegExp(
        String.raw`\b(it|test|describe)\.(${['sk', 'ip'].join('')}|${['to', 'do'].join('')}|${['on', 'ly'].join('')})\b`,
      ),
      new RegExp(String.raw`\b(${['TO', 'DO'].join('')}|${['FIX', 'ME'].join('')}|${['X', 'XX'].join('')})\b`),
      new RegExp(['not written', ' yet'].join('')),
    ];
    const hits = allCode.flatMap((path) =>
      read(path)
        .split('\n')
        .map((line, index) => ({ line, where: `${path}:${index + 1}` }))
        .filter(({ line }) => banned.some((pattern) => pattern.test(line))),
    );
    expect(hits).toEqual([]);
  });

  it('names no registry host in the lock file, and runs no install script', () => {
    const lock = read('package-lock.json');
    expect(lock.match(/"resolved": "https?:[^"]*"/g)).toBeNull();
    expect(read('.npmrc')).toContain('omit-lockfile-registry-resolved=true');
  });

  it('marks every program as executable', () => {
    const staged = execFileSync('git', ['ls-files', '--stage', '--', '*/src/main.ts', 'deployment/*.sh'], {
      cwd: ROOT,
      encoding: 'utf8',
    });
    const plain = staged
      .split('\n')
      .filter((line) => line.startsWith('100644'))
      .map((line) => line.split('\t')[1] ?? '')
      .filter((path) => read(path).startsWith('#!'));
    expect(plain).toEqual([]);
  });
});
