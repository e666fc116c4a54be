/**
 * @file Writes the generated files that Git does not hold. The set-up script runs this program before every npm script,
 * so these files are never stale. The program does nothing unless a source has changed since its last run.
 */
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** The text of each file, by its path from the root of the checkout. */
type Files = Iterable<readonly [path: string, text: string]>;

interface LastRun {
  /** The value of `digestOfSources` when the run began. */
  readonly sources: string;
  readonly written: readonly string[];
}

const ROOT = join(import.meta.dirname, '..');
const LAST_RUN = join(ROOT, 'node_modules/.generated.json');
const SOURCE_FOLDERS = ['deployment', 'manifests', 'packages', 'schemas'];
const NOT_A_SOURCE = /^(node_modules|test|generated|dist|grafana-dashboard\.json)$|\.md$/;

/** Each generator is imported only when its turn comes, because it may import a file that an earlier one writes. */
const GENERATORS: readonly (() => Promise<Files>)[] = [
  async () => {
    const { supervisorModule } = await import('../packages/base/generate-supervisor.ts');
    return [['packages/base/src/command-guard/generated/supervisor-source.ts', supervisorModule()]];
  },
  async () => {
    const { generateValidators } = await import('../packages/delivery/manifest/src/compile-validators.ts');
    return generateValidators();
  },
  async () => {
    const { declaredUsageSource } = await import('../packages/docs/declared-usage.ts');
    const { serveFlagsSource } = await import('../packages/docs/commands/serve-flags.ts');
    return [
      ['packages/delivery/manifest/src/generated/declared-usage.ts', await declaredUsageSource()],
      ['packages/cli/src/generated/serve-flags.ts', serveFlagsSource()],
    ];
  },
  async () => {
    const { clientStatusModule, routesModule, typesModule } =
      await import('../packages/runtime/api/src/contract/typescript.ts');
    return [
      ['packages/runtime/api/src/generated/rest-routes.ts', routesModule()],
      ['packages/runtime/api/src/generated/rest-types.ts', typesModule()],
      ['packages/runtime/client/src/generated/cluster-fields.ts', clientStatusModule()],
    ];
  },
  async () => {
    const { buildPages } = await import('../packages/runtime/web/src/build-pages.ts');
    const [api, federation] = ['packages/runtime/api/src', 'packages/services/federation/src'];
    return [
      [`${api}/generated/dashboard-files.ts`, await buildPages(join(ROOT, api, 'dashboard'))],
      [`${federation}/generated/view-files.ts`, await buildPages(join(ROOT, federation, 'view'))],
    ];
  },
  async () => {
    const { errorPages } = await import('../packages/docs/src/generated-pages.ts');
    return [...errorPages()].map(([name, text]) => [`packages/docs/errors/${name}`, text]);
  },
  async () => {
    const { dashboard } = await import('./monitoring/dashboard.ts');
    return [['deployment/monitoring/grafana-dashboard.json', `${JSON.stringify(dashboard, null, 2)}\n`]];
  },
];

function* sourcesIn(folder: string): Generator<string> {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (NOT_A_SOURCE.test(entry.name)) continue;
    if (entry.isDirectory()) yield* sourcesIn(join(folder, entry.name));
    else if (entry.isFile()) yield join(folder, entry.name);
  }
}

/** Hashes the sources' names, sizes and modification times, which is much faster than reading them. */
function digestOfSources(): string {
  const hash = createHash('sha256');
  for (const path of SOURCE_FOLDERS.flatMap((folder) => [...sourcesIn(join(ROOT, folder))])) {
    const { size, mtimeMs } = statSync(path);
    hash.update(`${path} ${size} ${mtimeMs}\n`);
  }
  return hash.digest('hex');
}

/** Replaces a file atomically, and only if its text differs, because another npm script may be reading it. */
function update(path: string, text: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === text) return;
  mkdirSync(dirname(path), { recursive: true });
  const temporary = `${path}.${process.pid}`;
  writeFileSync(temporary, text);
  renameSync(temporary, path);
}

async function generate(): Promise<readonly string[]> {
  const written: string[] = [];
  for (const generator of GENERATORS) {
    for (const [path, text] of await generator()) {
      update(join(ROOT, path), text);
      written.push(path);
    }
  }
  return written;
}

const sources = digestOfSources();
const last = existsSync(LAST_RUN) ? (JSON.parse(readFileSync(LAST_RUN, 'utf8')) as LastRun) : undefined;
const isCurrent = last?.sources === sources && last.written.every((path) => existsSync(join(ROOT, path)));
if (!isCurrent) {
  const written = await generate();
  for (const path of last?.written ?? []) if (!written.includes(path)) rmSync(join(ROOT, path), { force: true });
  update(LAST_RUN, JSON.stringify({ sources, written } satisfies LastRun));
}
