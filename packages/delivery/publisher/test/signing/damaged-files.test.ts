import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { listBuilds } from '../../src/builds.ts';
import { recordLostVersions } from '../../src/recovery/continuity.ts';
import type { Workspace } from '../../src/workspace.ts';

it.each(['{}', '{"versions":null}', '{"versions":{"a@1.0.0":null}}'])('refuses %s in a workspace file', (content) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'damaged-'));
  const workspace = { directory: folder.path, paths: { builds: folder.path } } as Workspace;
  writeFileSync(join(folder.path, 'lost-versions.json'), content);
  expect(() => recordLostVersions(workspace, {})).toThrow('is damaged');
  expect(() => listBuilds(workspace)).toThrow('does not describe a build');
});
