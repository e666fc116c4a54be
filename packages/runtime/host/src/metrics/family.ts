import type { Distribution, Metric } from '@hypersync/governance';
import type { Latencies } from '../telemetry/latencies.ts';

/** A metric family: all samples with one metric name. */
export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: Metric['type'];
  readonly samples: readonly Sample[];
}

/** One value of a metric, with its labels. */
export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | Distribution;
}

type Value = number | Distribution;

/** Returns a family with one unlabeled sample, or with none if the value is null. */
export function single(type: Metric['type'], name: string, help: string, value: Value | boolean | null): Family {
  return { name, help, type, samples: value === null ? [] : [{ labels: {}, value: plain(value) }] };
}

/** Returns a family with one sample per item, distinguished by one label. Null values are left out. */
export function each<T>(
  [type, name, help]: readonly [type: Metric['type'], name: string, help: string],
  label: string,
  items: Iterable<T>,
  read: (item: T) => readonly [label: string, value: Value | boolean | null],
): Family {
  const samples = [...items].flatMap((item) => {
    const [named, value] = read(item);
    return value === null ? [] : [{ labels: { [label]: named }, value: plain(value) }];
  });
  return { name, help, type, samples };
}

/** Returns an info metric: a gauge that is always 1 and carries its data in labels. */
export function info(name: string, help: string, facts: readonly Readonly<Record<string, string>>[]): Family {
  return { name, help, type: 'gauge', samples: facts.map((labels) => ({ labels, value: 1 })) };
}

export function counter(name: string, help: string, value: number): Metric {
  return { name, type: 'counter', help, value };
}

export function histogram(name: string, help: string, latencies: Latencies): Metric {
  return { name, type: 'histogram', help, value: latencies.distribution() };
}

function plain(value: Value | boolean): Value {
  return typeof value === 'boolean' ? Number(value) : value;
}
