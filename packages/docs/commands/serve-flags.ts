/** @file Derives the flags of `hypersync serve` from the schema, which the argument parser then need not load. */
import { readFileSync } from 'node:fs';
import { NODE_SETTINGS, type NodeSetting } from '../../runtime/settings/src/node-setting-names.ts';

interface Schema {
  readonly description: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly default?: string | number | boolean | object;
  readonly enum?: readonly string[];
  readonly minimum?: number;
  readonly maximum?: number;
}

/** The settings that count days or seconds. Their flags take a duration, under a name without the unit. */
const NUMERIC_DURATIONS = [
  { setting: 'audit-retention-days', flag: 'audit-retention', attribute: 'auditRetention', unit: 'd' },
  {
    setting: 'governance-epoch-seconds',
    flag: 'governance-epoch-length',
    attribute: 'governanceEpochLength',
    unit: 's',
  },
];

const PLACEHOLDERS = { switch: 'true|false', number: 'number', list: 'list', members: 'name=host:port,...' };

export function serveFlagsSource(): string {
  const file = new URL('../../../schemas/node-configuration.schema.json', import.meta.url);
  const root = JSON.parse(readFileSync(file, 'utf8')) as Schema;
  const schemaOf = ({ path }: NodeSetting): Schema => path.reduce((schema, key) => schema.properties![key]!, root);
  const durations = NUMERIC_DURATIONS.map((duration) => {
    const { minimum, maximum } = schemaOf(NODE_SETTINGS.find(({ name }) => name === duration.setting)!);
    return { ...duration, least: minimum, most: maximum };
  });
  const constant = (name: string, rows: readonly object[]): string =>
    `// prettier-ignore\nexport const ${name} = [\n${rows.map((row) => `  ${JSON.stringify(row)},\n`).join('')}] as const;\n`;
  return [
    '// Generated from the schema by `npm run docs`; do not edit.\n',
    constant(
      'SERVE_FLAGS',
      NODE_SETTINGS.map((setting) => [headingOf(setting), ...flagOf(setting, schemaOf(setting))]),
    ),
    constant('NUMERIC_DURATIONS', durations),
  ].join('\n');
}

function headingOf({ name, path }: NodeSetting): string {
  if (name.startsWith('etcd-')) return 'The etcd API:';
  const section = path.length > 2 ? path[1]!.replace('multi_', 'multi-').replaceAll('_', ' ') : 'node';
  return `${section[0]!.toUpperCase()}${section.slice(1)}:`;
}

function flagOf(setting: NodeSetting, schema: Schema): readonly [flags: string, description: string] {
  const key = `[${setting.path.slice(1).join('.')}]`;
  // A flag cannot change without a restart, and the placeholder already says that a value is a duration.
  const text = schema.description
    .replace('; takes effect at a restart', '')
    .replace(/^a duration such as [^:(]*: /, '');
  const duration = NUMERIC_DURATIONS.find((one) => one.setting === setting.name);
  if (duration !== undefined) {
    const withUnits = text.replace(/^\w+ number of \w+/, 'the time').replaceAll(/\d+/g, `$&${duration.unit}`);
    return [`--${duration.flag} <duration>`, `${withUnits} ${key}`];
  }
  const choices = schema.enum?.some((choice) => !text.includes(choice)) === true ? `: ${schema.enum.join(', ')}` : '';
  const usual =
    schema.default === undefined || typeof schema.default === 'object' ? '' : ` (default: ${schema.default})`;
  return [`--${setting.name} <${placeholderOf(setting, schema)}>`, `${text}${choices}${usual} ${key}`];
}

function placeholderOf({ kind, path }: NodeSetting, { description }: Schema): string {
  if (kind !== 'text') return PLACEHOLDERS[kind];
  const described = /^(?:a |the )?(duration|size|host:port|URL|mechanism|name)\b/.exec(description)?.[1];
  return described?.toLowerCase() ?? /_(file|dir|name|id|level)$/.exec(path.at(-1)!)?.[1] ?? 'value';
}
