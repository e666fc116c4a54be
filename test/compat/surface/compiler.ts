/** @file Runs the compiler on files outside the repository's project. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { API, type Project } from 'typescript/sync';
import { CURRENT } from '../harness/checkout.ts';

/**
 * The compiler is a Go program. It keeps most of what it allocates, so frequent collections only cost time. It gets one
 * question at a time, for which further threads only spin.
 */
const COMPILER_SETTINGS = { GOGC: '400', GOMAXPROCS: '1' };

/** Compiles these files, and returns their errors. It does not check the files that they import. */
export function compilerErrorsIn(files: readonly string[]): readonly string[] {
  return withProject(files, ({ program }) => {
    const ofProject = [...program.getConfigFileParsingDiagnostics(), ...program.getProgramDiagnostics()];
    const ofFile = (file: string) => [
      ...program.getSyntacticDiagnostics(file),
      ...program.getSemanticDiagnostics(file),
    ];
    return [...ofProject, ...files.flatMap(ofFile)].map(
      ({ fileName, pos, code, text }) => `${fileName}@${pos} TS${code}: ${text}`,
    );
  });
}

/** Opens sources outside the repository with the repository's compiler options. */
export function withProject<T>(files: readonly string[], use: (project: Project) => T): T {
  const directory = mkdtempSync(join(tmpdir(), 'hypersync-types-'));
  const config = join(directory, 'tsconfig.json');
  const compilerOptions = { typeRoots: [join(CURRENT.root, 'node_modules/@types')], skipLibCheck: false };
  const base = join(CURRENT.root, 'tsconfig.json');
  writeFileSync(config, JSON.stringify({ extends: base, compilerOptions, include: [], files }));
  const api = startCompiler(directory);
  try {
    return use(api.createSnapshot({ openProjects: [config] }).getProjects()[0]!);
  } finally {
    api.close();
    rmSync(directory, { recursive: true });
  }
}

/** Starts the compiler with `COMPILER_SETTINGS`. It has no option for its environment, and inherits this process's. */
function startCompiler(cwd: string): API {
  const { env } = process;
  process.env = { ...env, ...COMPILER_SETTINGS };
  try {
    return new API({ cwd });
  } finally {
    process.env = env;
  }
}
