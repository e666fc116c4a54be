import type { Distribution, Metric } from '@hypersync/governance';

/** Metrics of one name, as data. */
export interface Family {
  readonly name: string;
  readonly help: string;
  readonly type: Metric['type'];
  readonly samples: readonly Sample[];
}

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | Distribution;
}

type Value = number | Distribution;

/** Without labels. Null: there is nothing to tell now, so nothing is told. */
export function single(type: Metric['type'], name: string, help: string, value: Value | boolean | null): Family {
  return { name, help, type, samples: value === null ? [] : [{ labels: {}, value: plain(value) }] };
}

/** One sample for each value of a label. */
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

/** Facts as labels of a sample that is always 1. */
export function info(name: string, help: string, facts: readonly Readonly<Record<string, string>>[]): Family {
  return { name, help, type: 'gauge', samples: facts.map((labels) => ({ labels, value: 1 })) };
}

function plain(value: Value | boolean): Value {
  return typeof value === 'boolean' ? Number(value) : value;
}
