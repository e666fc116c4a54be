import { execFile } from 'node:child_process';
import {
  existsSync,
  globSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { codes, HyperSyncError, redact, toUtf8 } from '@hypersync/base';
import { NOTICES_FILE, thirdPartyNotices } from '../build/notices.ts';
import { writeFiles } from '../build/write-files.ts';
import { readManual } from './pages.ts';

const SITE_FOLDER = 'packages/docs/site';
const TOOL_FILES = ['package.json', 'package-lock.json'];
const SETTINGS_FILES = ['*.mjs', 'theme/*'];
/** The file that lists the output of a build, so that the next build removes only files that this command wrote. */
const MARKER = '.hyper-publish-site';
const BASE = /^\/(\w[\w.-]*\/)*$/;

/** The options of {@link buildSite}. */
export interface SiteOptions {
  readonly out: string;
  /** The path below which a web server serves the site, such as `/manual/`. */
  readonly base: string;
  readonly onProgress: (message: string) => void;
}

/** Lists the files of a checkout that configure the site. */
export function siteFiles(checkout: string): readonly string[] {
  return globSync([...TOOL_FILES, ...SETTINGS_FILES], { cwd: join(checkout, SITE_FOLDER) }).map(
    (path) => `${SITE_FOLDER}/${path}`,
  );
}

/**
 * Builds the manual as a static site, with tools that npm installs into a temporary directory. Returns the number of
 * its pages. A build that fails leaves `out` as it was.
 * @throws HS-1002 for unusable options, or HS-1719.
 */
export async function buildSite(checkout: string, { out, base, onProgress }: SiteOptions): Promise<number> {
  const path = base.endsWith('/') ? base : `${base}/`;
  if (!BASE.test(path))
    throw new HyperSyncError(codes.invalidUsage, '--base must be a path such as /manual/, without a host.');
  const earlier = filesOfEarlierBuild(out);
  if (!existsSync(join(checkout, SITE_FOLDER)))
    throw new HyperSyncError(codes.siteBuildFailed, `${checkout} has no ${SITE_FOLDER}.`, { hint: 'Omit --source.' });

  const manual = readManual(checkout);
  const work = realpathSync(mkdtempSync(join(tmpdir(), 'hypersync-site-')));
  try {
    const source = join(checkout, SITE_FOLDER);
    writeFiles(work, readFiles(source, TOOL_FILES));
    writeFiles(join(work, 'pages'), manual);
    writeFiles(join(work, '.vitepress'), readFiles(source, SETTINGS_FILES));
    onProgress('Installing VitePress with npm.');
    await run(work, 'npm ci', 'npm', ['ci', '--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline']);
    onProgress('Building the site, which takes about a minute.');
    await run(work, 'VitePress', process.execPath, [
      'node_modules/vitepress/bin/vitepress.js',
      'build',
      '--base',
      path,
    ]);

    const modules = JSON.parse(readFileSync(join(work, 'modules.json'), 'utf8')) as readonly string[];
    writeFileSync(join(work, 'dist', NOTICES_FILE), (await thirdPartyNotices(modules)) ?? '');
    const built = readFiles(join(work, 'dist'), ['**']);
    for (const stale of earlier) if (!built.has(stale)) rmSync(join(out, stale), { force: true });
    writeFiles(out, new Map([[MARKER, toUtf8([...built.keys()].join('\n'))], ...built]));
  } finally {
    rmSync(work, { recursive: true, force: true });
  }
  return [...manual.keys()].filter((place) => place.endsWith('.md')).length;
}

function filesOfEarlierBuild(out: string): readonly string[] {
  if (existsSync(join(out, MARKER))) {
    const listed = new Set(readFileSync(join(out, MARKER), 'utf8').split('\n'));
    return globSync('**', { cwd: out }).filter((path) => listed.has(path));
  }
  if (!existsSync(out) || (statSync(out).isDirectory() && readdirSync(out).length === 0)) return [];
  throw new HyperSyncError(codes.invalidUsage, `${out} already exists, and hyper-publish manual did not create it.`, {
    hint: 'Pass a new or empty directory to --out.',
  });
}

function readFiles(folder: string, patterns: readonly string[]): ReadonlyMap<string, Uint8Array> {
  const paths = globSync(patterns, { cwd: folder }).filter((path) => statSync(join(folder, path)).isFile());
  return new Map(paths.map((path) => [path, readFileSync(join(folder, path))]));
}

function run(cwd: string, name: string, program: string, args: readonly string[]): Promise<void> {
  const env = { ...process.env, NODE_ENV: 'production', VITE_EXTRA_EXTENSIONS: 'proto' };
  return new Promise((resolve, reject) => {
    execFile(program, args, { cwd, env }, (cause, stdout, stderr) => {
      if (cause === null) return resolve();
      const output = redact((stdout + stderr).trim() || cause.message).slice(-1500);
      reject(new HyperSyncError(codes.siteBuildFailed, `${name} failed: ${output}`));
    });
  });
}
