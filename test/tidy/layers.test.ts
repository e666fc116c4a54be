import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { describe, expect, it } from 'vitest';
import { PACKAGES, type PackageRules } from './layers.ts';
import { filesBelow, importsOf, read, ROOT } from './source-files.ts';

const byName = new Map(PACKAGES.map((rules) => [rules.name, rules]));

/** Returns the package name of a specifier such as `@scope/pkg/deep` or `pkg/deep`. */
function packageName(specifier: string): string {
  const parts = specifier.split('/');
  return parts.slice(0, specifier.startsWith('@') ? 2 : 1).join('/');
}

function violation(rules: PackageRules, path: string, specifier: string): string | null {
  if (specifier.startsWith('.')) {
    const target = relative(ROOT, resolve(ROOT, dirname(path), specifier));
    return target.startsWith(`${rules.path}/`) ? null : `${path} reaches into ${target}`;
  }
  if (specifier.startsWith('node:'))
    return rules.pure ? `${path} imports ${specifier}, but ${rules.path} must be pure` : null;
  const name = packageName(specifier);
  const other = byName.get(name);
  if (other === undefined) {
    return rules.libraries.includes(name) ? null : `${path} imports the library ${name}, which ${rules.path} may not`;
  }
  const short = name.replace('@hypersync/', '');
  if (!rules.imports.includes(short)) return `${path} imports ${name}, which ${rules.path} may not`;
  return specifier === name || isExported(other, specifier) ? null : `${path} imports inside ${name}: ${specifier}`;
}

/** Whether the package's `exports` allow this subpath. */
function isExported(rules: PackageRules, specifier: string): boolean {
  const { exports } = JSON.parse(read(`${rules.path}/package.json`)) as { exports?: Record<string, string> };
  const entry = `.${specifier.slice(rules.name.length)}`;
  return Object.keys(exports ?? {}).some((offered) => offered === entry || offered === './*');
}

const sources = (rules: PackageRules): string[] =>
  existsSync(join(ROOT, rules.path, 'src'))
    ? filesBelow(`${rules.path}/src`, (path) => /\.(ts|mts|js|mjs)$/.test(path))
    : [];

describe('the package layers', () => {
  it.each(PACKAGES.map((rules) => [rules.path, rules] as const))(
    '%s imports only what its row allows',
    (_path, rules) => {
      const violations = sources(rules).flatMap((path) =>
        importsOf(path).map((specifier) => violation(rules, path, specifier)),
      );
      expect(violations.filter((text) => text !== null)).toEqual([]);
    },
  );

  it('detect a forbidden import', () => {
    const host = byName.get('@hypersync/host');
    const raft = byName.get('@hypersync/mechanism-raft');
    if (host === undefined || raft === undefined) throw new Error('A package is missing from the table.');
    expect(violation(host, 'packages/runtime/host/src/x.ts', '@hypersync/mechanism-raft')).toContain('may not');
    expect(violation(host, 'packages/runtime/host/src/x.ts', '@hypersync/store/src/journal.ts')).toContain('inside');
    expect(violation(host, 'packages/runtime/host/src/x.ts', '../../store/src/store.ts')).toContain('reaches into');
    expect(violation(raft, 'packages/mechanisms/raft/src/x.ts', 'node:fs')).toContain('pure');
    expect(violation(raft, 'packages/mechanisms/raft/src/x.ts', 'left-pad')).toContain('library');
  });

  it('let a package import only packages of lower levels', () => {
    const upward = PACKAGES.flatMap((rules) =>
      rules.imports
        .map((short) => byName.get(`@hypersync/${short}`))
        .filter((other) => other !== undefined && other.level >= rules.level)
        .map((other) => `${rules.path} -> ${other?.path}`),
    );
    expect(upward).toEqual([]);
  });

  it('keep the runtime independent of the services', () => {
    const reachable = new Set(PACKAGES.filter(({ path }) => path.startsWith('packages/runtime/')));
    // The iteration also visits the packages that it adds.
    for (const rules of reachable) for (const short of rules.imports) reachable.add(byName.get(`@hypersync/${short}`)!);
    expect([...reachable].map(({ path }) => path).filter((path) => path.startsWith('packages/services/'))).toEqual([]);
  });

  it('name every package of the workspace', () => {
    const packages = filesBelow('.', (path) => path.endsWith('/package.json'))
      .map((path) => dirname(path))
      .filter((path) => path !== '.' && !/^(test|deployment|packages\/docs|packages\/examples)(\/|$)/.test(path));
    expect(packages.filter((path) => !PACKAGES.some((rules) => rules.path === path))).toEqual([]);
  });

  it('match package.json: each dependency is allowed, and each import is declared', () => {
    const violations: string[] = [];
    for (const rules of PACKAGES) {
      const manifest = JSON.parse(read(`${rules.path}/package.json`)) as {
        dependencies?: Record<string, string>;
        optionalDependencies?: Record<string, string>;
        peerDependencies?: Record<string, string>;
      };
      const declared = Object.keys({
        ...manifest.dependencies,
        ...manifest.peerDependencies,
        ...manifest.optionalDependencies,
      });
      for (const name of declared) {
        const ok = byName.has(name)
          ? rules.imports.includes(name.replace('@hypersync/', ''))
          : rules.libraries.includes(name);
        if (!ok) violations.push(`${rules.path}/package.json declares ${name}`);
      }
      for (const path of sources(rules)) {
        for (const specifier of importsOf(path)) {
          if (specifier.startsWith('.') || specifier.startsWith('node:')) continue;
          if (!declared.includes(packageName(specifier)))
            violations.push(`${path} imports ${specifier}, which package.json does not declare`);
        }
      }
    }
    expect(violations).toEqual([]);
  });
});

describe('every package', () => {
  it.each(PACKAGES.map((rules) => rules.path))('%s has a README', (path) => {
    expect(existsSync(join(ROOT, path, 'README.md'))).toBe(true);
  });
  it.each(PACKAGES.filter((rules) => rules.path.startsWith('packages/mechanisms/')).map((rules) => rules.path))(
    '%s adopts the compliance suite',
    (path) => {
      expect(read(`${path}/test/compliance.test.ts`)).toContain('mechanismCompliance(');
    },
  );
});
