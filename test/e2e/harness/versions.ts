import { readFileSync } from 'node:fs';
import { inc } from 'semver';

/** Returns a mechanism's version in this checkout, and the next version for tests that publish an upgrade. */
export function versionsOf(mechanism: string): { readonly current: string; readonly next: string } {
  const manifest = new URL(`../../../packages/mechanisms/${mechanism}/package.json`, import.meta.url);
  const { version } = JSON.parse(readFileSync(manifest, 'utf8')) as { readonly version: string };
  return { current: version, next: inc(version, 'patch')! };
}
