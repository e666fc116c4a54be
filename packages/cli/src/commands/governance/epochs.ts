import { existsSync } from 'node:fs';
import type { EpochPeriod, Epochs } from '@hypersync/api/rest';
import { cannotWrite } from '@hypersync/base';
import { replaceFileSync } from '@hypersync/base/durable-write';
import { absolute, integerFlag, usageError, type Context } from '../../context.ts';
import { remoteOf, type NodeFlags } from '../../remote/endpoints.ts';
import { plain, table } from '../../report.ts';

export interface EpochsFlags extends NodeFlags {
  readonly epoch?: string;
  readonly since?: string;
  readonly out?: string;
}

/** Prints or exports the members, keys and voting weights of past epochs. */
export async function epochs(context: Context, flags: EpochsFlags): Promise<number> {
  if (flags.epoch !== undefined && flags.since !== undefined) throw usageError('Pass --epoch or --since, not both.');
  const file = flags.out === undefined ? null : absolute(context.environment, flags.out);
  // An earlier export may hold epochs that the cluster has since dropped.
  if (file !== null && existsSync(file)) throw usageError(`${file} already exists.`, 'Choose another file for --out.');
  const { clusterId = null, recordedSince, periods } = await fetchPeriods(context, flags);
  const record = { schemaVersion: 1, kind: 'epochs', clusterId, recordedSince, periods } as const;
  if (recordedSince > 1 && flags.epoch === undefined && flags.since === undefined)
    context.report.note(`The epochs before ${recordedSince} are not on record.`);
  if (file === null) {
    context.report.result(record, plain(periodsText(periods)));
    return 0;
  }
  try {
    replaceFileSync(file, `${JSON.stringify(record)}\n`, { temporary: `${file}.partial-${process.pid}` });
  } catch (thrown) {
    throw cannotWrite(file, thrown);
  }
  const firstEpoch = periods[0]!.firstEpoch;
  const lastEpoch = periods.at(-1)!.lastEpoch;
  context.report.result(
    { schemaVersion: 1, kind: 'epochs-export', file, firstEpoch, lastEpoch },
    `Wrote the members, keys and weights of epochs ${firstEpoch} to ${lastEpoch} to ${file}.`,
  );
  return 0;
}

async function fetchPeriods(context: Context, flags: EpochsFlags): Promise<Omit<Epochs, 'next'>> {
  const remote = remoteOf(context, flags);
  const range = { most: Number.MAX_SAFE_INTEGER };
  if (flags.epoch !== undefined)
    return remote.call('getEpochs', { query: { epoch: integerFlag(flags.epoch, '--epoch', range) } });
  let page = await remote.call('getEpochs', { query: { since: integerFlag(flags.since ?? '1', '--since', range) } });
  const first = page;
  const periods = [...page.periods];
  while (page.next !== null) {
    page = await remote.call('getEpochs', { query: { since: page.next } });
    periods.push(...page.periods);
  }
  return { ...first, periods };
}

function periodsText(periods: readonly EpochPeriod[]): string {
  const rows = periods.map(({ firstEpoch, lastEpoch, mechanism, members }) => [
    firstEpoch === lastEpoch ? String(firstEpoch) : `${firstEpoch}-${lastEpoch}`,
    mechanism,
    members.map(({ id, weight }) => `${id}=${weight}`).join(' '),
  ]);
  return table([['EPOCHS', 'MECHANISM', 'WEIGHTS'], ...rows]);
}
