// `npm run chaos` injects one fault after another into a cluster under load. Each round uses its own keys and is
// checked for linearizability. At the end, all keys are read again.
import { parseArgs } from 'node:util';
import { setup } from '../e2e/harness/shared.ts';
import { Vendor } from '../e2e/harness/vendor.ts';
import type { Fault } from './fault.ts';
import { FAULTS, sortOut } from './faults.ts';
import { formatReport } from './report.ts';
import { BUSY } from './load.ts';
import { openLan } from './network/open-lan.ts';
import { Trial } from './trial.ts';

const USAGE = `usage: npm run chaos -- [options]

  --minutes N  duration; the run continues until every kind of fault has occurred once (default: 3)
  --seed N     seed for the fault order, target hosts and other random choices (default: 1)
  --only NAME  inject only this kind of fault; repeatable (default: all)

Running every kind needs root and the Debian packages g++, iproute2, vde-switch and vde-wirefilter. Without network namespaces, or with
HYPERSYNC_LAN=loopback, proxies on loopback are used instead. Unsupported faults are skipped and reported.
Kinds: ${FAULTS.map(({ name }) => name).join('; ')}.
`;

interface Options {
  readonly minutes: number;
  readonly seed: number;
  readonly faults: readonly Fault[];
}

function parse(args: readonly string[]): Options | 'help' {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '3' },
      seed: { type: 'string', default: '1' },
      only: { type: 'string', multiple: true },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return 'help';
  const count = (key: 'minutes' | 'seed'): number => {
    if (!/^[1-9]\d{0,8}$/.test(values[key])) throw new Error(`--${key} must be a whole number from 1`);
    return Number(values[key]);
  };
  const unknown = values.only?.find((name) => !FAULTS.some((fault) => fault.name === name));
  if (unknown !== undefined) throw new Error(`there is no kind of fault "${unknown}"`);
  return {
    minutes: count('minutes'),
    seed: count('seed'),
    faults: FAULTS.filter(({ name }) => values.only?.includes(name) ?? true),
  };
}

async function main({ minutes, seed, faults }: Options): Promise<void> {
  const removeShared = setup();
  const vendor = await Vendor.create();
  const lan = openLan();
  const { possible, missing } = sortOut(faults, lan);
  for (const line of missing) process.stdout.write(`left out: ${line}\n`);
  const trial = new Trial(vendor, lan, {
    hosts: ['a', 'b', 'c', 'd'],
    faults: possible,
    seed,
    pace: BUSY,
    mostWrites: 300,
  });
  const end = async (): Promise<void> => {
    await trial.end();
    await vendor.close();
    removeShared();
  };
  process.once('SIGINT', () => void end().finally(() => process.exit(130)));
  try {
    if (possible.length === 0) throw new Error('none of these faults can happen here');
    await trial.begin();
    const rounds = await trial.run(minutes * 60_000, (line) => process.stdout.write(`${line}\n`));
    const text = formatReport({ network: lan.kind, minutes, seed, rounds, missing });
    process.stdout.write(`\n${text}`);
  } finally {
    await end();
  }
}

try {
  const options = parse(process.argv.slice(2));
  if (options === 'help') process.stdout.write(USAGE);
  else await main(options);
} catch (error) {
  process.stderr.write(`chaos: ${(error as Error).message}\n`);
  process.exitCode = 1;
}
