/** @file Tells from a test file's source whether it runs a real cluster: nodes with real sockets, disks and clocks. */
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** The tests in these folders start their nodes through systemd, a kubelet, or the commands of a tutorial. */
const CLUSTER_FOLDERS = /^test\/(hosts|containers|tutorials)\//;
/** Matches code that starts a node, in this process or in another. `serve --tree` starts a registry. */
const STARTS_NODE =
  /\b(createNode|new Node|startCluster|startTestCluster)\(|\bhypersync serve\b|'serve',(?!\s*'--tree')|'demo',/;
/** These packages cannot start a node. Their tests only mention the command, or start a registry. */
const WITHOUT_NODES = /^(installer|registry|packages\/(base|delivery|docs)|test\/(harness|runner|tidy|world))\//;
const TEST_CODE = /(^|\/)test\//;
const RELATIVE_IMPORT = /^(?:import|export) (?!type )[^;]*?from '(\.[^']+\.ts)'/gm;

interface Source {
  readonly startsNode: boolean;
  readonly imports: readonly string[];
}

const sources = new Map<string, Source>();

/** Whether a test file, or test code that it imports, starts real nodes. The path is absolute. */
export function runsRealCluster(file: string): boolean {
  const path = relative(ROOT, file);
  if (path.endsWith('.sim.ts')) return false;
  if (CLUSTER_FOLDERS.test(path)) return true;
  const reached = new Set([path]);
  for (const each of reached) {
    const { startsNode, imports } = sourceOf(each);
    if (startsNode) return true;
    for (const imported of imports) reached.add(imported);
  }
  return false;
}

function sourceOf(path: string): Source {
  const source = sources.get(path) ?? readSource(path);
  sources.set(path, source);
  return source;
}

function readSource(path: string): Source {
  const file = join(ROOT, path);
  if (!TEST_CODE.test(path) || WITHOUT_NODES.test(path) || !existsSync(file)) return { startsNode: false, imports: [] };
  const text = readFileSync(file, 'utf8');
  const imports = [...text.matchAll(RELATIVE_IMPORT)].map(([, specifier]) => join(dirname(path), specifier!));
  return { startsNode: STARTS_NODE.test(text), imports };
}
