import { existsSync, mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import type { TrustAnchor } from '@hypersync/trust';
import { anchorModule, versionOnly } from '../build/artifact.ts';
import { bundle, readSourcePackage } from '../build/bundle.ts';
import { NOTICE_RULE, thirdPartyNotices } from '../build/notices.ts';
import { SBOM_FILE, softwareBillOfMaterials } from '../build/sbom.ts';
import { writeFiles } from '../build/write-files.ts';

/** The files of a bundled installer by name: `hyper-install.mjs`, its chunks, package.json, license and SBOM. */
export type InstallerFiles = ReadonlyMap<string, Uint8Array>;

/**
 * Bundles `hyper-install` reproducibly with the vendor's trust anchor. Lazily loaded code stays in separate chunks to
 * keep startup fast.
 */
export async function bundleInstaller(checkout: string, anchor: TrustAnchor): Promise<InstallerFiles> {
  const directory = join(checkout, 'installer');
  const subject = { ...readSourcePackage(directory), name: '@hypersync/installer' };
  const made = await bundle({
    checkout,
    entries: { 'hyper-install': join(directory, 'src', 'main.ts') },
    replace: new Map([
      [join(directory, 'src', 'anchor.ts'), anchorModule(JSON.stringify(anchor))],
      [join(directory, 'package.json'), versionOnly(subject)],
    ]),
    kind: 'program',
    together: ['program.ts', 'system.ts', 'commands/install.ts', 'fetch-artifacts.ts'].map((name) =>
      join(directory, 'src', name),
    ),
  });
  const files = new Map<string, Uint8Array>();
  for (const [name, text] of made.files) files.set(name, toUtf8(text));
  files.set(
    'package.json',
    toUtf8(
      `${JSON.stringify({ name: subject.name, version: subject.version, private: true, type: 'module' }, null, 2)}\n`,
    ),
  );
  // The notices share a file, because `self-update` refuses an installer with a file name that it does not know.
  const texts = [readFileSync(join(checkout, 'LICENSE'), 'utf8'), await thirdPartyNotices(made.modules)];
  files.set('LICENSE', toUtf8(texts.filter((text) => text !== null).join(NOTICE_RULE)));
  files.set(SBOM_FILE, toUtf8(softwareBillOfMaterials(subject, made.modules)));
  return new Map([...files].sort(([a], [b]) => (a < b ? -1 : 1)));
}

/**
 * Writes the files to `<out>/hyper-install/`, replacing any earlier bundle, and returns that path. The directory never
 * appears partially written.
 */
export function writeInstaller(files: InstallerFiles, out: string): string {
  const target = join(out, 'hyper-install');
  mkdirSync(out, { recursive: true });
  const stage = mkdtempSync(join(out, '.hyper-install-'));
  try {
    writeFiles(join(stage, 'bundle'), files, ['hyper-install.mjs']);
    if (existsSync(target)) renameSync(target, join(stage, 'earlier'));
    renameSync(join(stage, 'bundle'), target);
  } finally {
    rmSync(stage, { recursive: true, force: true });
  }
  return target;
}
