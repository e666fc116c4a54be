import { fixedClock, seededRandom } from '@hypersync/base';
import type { Host } from '@hypersync/host';
import { loadCatalog } from '@hypersync/manifest';
import type { Environment } from '../src/environment.ts';
import { runProgram } from '../src/run.ts';

export interface Finished {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

const catalog = loadCatalog();

/** One command as a user types it, in this process. Without a host there is no anchor: as run from source. */
export async function program(host: Promise<Host> | null, ...argv: readonly string[]): Promise<Finished> {
  return programWith({}, host, ...argv);
}

export async function programWith(
  changes: Partial<Environment>,
  host: Promise<Host> | null,
  ...argv: readonly string[]
): Promise<Finished> {
  let out = '';
  let err = '';
  const environment: Environment = {
    env: {},
    cwd: '/',
    stdout: { write: (text) => void (out += text) },
    stderr: { write: (text) => void (err += text) },
    stdin: async function* () {},
    clock: fixedClock(Date.parse('2030-01-01T00:00:00Z')),
    random: seededRandom(1),
    anchor: host === null ? null : { vendor: 'v', root: '{}', registry: 'http://localhost', floor: 0 },
    ownRoot: host === null ? null : '/installation',
    self: [],
    machine: { node: 'v26.15.1' },
    catalog: () => catalog,
    ...(host === null ? {} : { openHost: async () => host }),
    interrupted: new AbortController().signal,
    onHangUp: () => () => {},
    ...changes,
  };
  const code = await runProgram(argv, environment);
  return { code, out, err };
}
