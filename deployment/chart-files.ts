/** @file Derives the chart's data and its README from their sources. The rollout's `generate.ts` writes them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMap, parse, parseDocument, stringify, type Node, type Scalar, type YAMLMap } from 'yaml';
import { chartAlerts, chartDashboard } from './monitoring/chart.ts';

const VALUES_HEADING = '## Values\n';

const read = (path: string): string => readFileSync(join(import.meta.dirname, path), 'utf8');
const json = (value: object): string => `${JSON.stringify(value, null, 1)}\n`;

/** Returns the text of each file by its path in `deployment/`. */
export function chartFiles(): ReadonlyMap<string, string> {
  return new Map([
    ['helm/generated/alerts.json', json(chartAlerts())],
    ['helm/generated/dashboard.json', `${JSON.stringify(chartDashboard())}\n`],
    ['helm/generated/catalog.json', json(catalog())],
    ['helm/generated/defaults.json', json(parse(read('helm/values.yaml')))],
    ['helm/README.md', readme()],
  ]);
}

/** What the chart checks. A vendor decides which mechanisms and how many nodes a tier has, so that is left out. */
function catalog(): object {
  type Rows = readonly { readonly id: string; readonly name: string }[];
  const { tiers, mechanisms } = JSON.parse(read('../manifests/tier-mapping.json')) as Record<string, Rows>;
  const needsLicense = (id: string): boolean => parse(read(`../manifests/tiers/${id}.yaml`)).evidence.license;
  const sizesOf = (id: string): object => {
    const { minNodes, maxNodes = 0 } = parse(read(`../manifests/profiles/${id}.yaml`));
    return { minNodes, maxNodes };
  };
  return {
    tiers: tiers!.map(({ id, name }) => ({ id, name, needsLicense: needsLicense(id) })),
    mechanisms: Object.fromEntries(mechanisms!.map(({ id }) => [id, sizesOf(id)])),
    settings: keysOf(JSON.parse(read('../schemas/node-configuration.schema.json')).properties.consensus),
  };
}

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: unknown;
}

/** Returns the tree of the keys that a schema allows. An empty object stands for a value whose keys are not limited. */
function keysOf({ properties = {}, additionalProperties }: Schema): object {
  const entries = additionalProperties === false ? Object.entries(properties) : [];
  return Object.fromEntries(entries.map(([key, schema]) => [key, keysOf(schema)]));
}

/** Keeps the README's introduction, and replaces its table of values. */
function readme(): string {
  const [introduction] = read('helm/README.md').split(VALUES_HEADING);
  const values = parseDocument(read('helm/values.yaml')).contents as YAMLMap<Scalar<string>, Node>;
  const table = ['| Value | Default | Meaning |', '|---|---|---|', ...rowsOf(values, '')];
  const note = '<!-- npm run docs generates this table from the comments in values.yaml. -->';
  return `${introduction}${VALUES_HEADING}\n${note}\n\n${table.join('\n')}\n`;
}

/** A key with a comment is one value. A key without one only groups further values. */
function rowsOf(map: YAMLMap<Scalar<string>, Node>, prefix: string): readonly string[] {
  return map.items.flatMap(({ key, value }, index) => {
    const name = prefix + key.value;
    // The parser gives a nested map the comment before its first key.
    const comment = key.commentBefore ?? (index === 0 ? map.commentBefore : undefined);
    if (!comment) {
      if (!isMap(value) || value.items.length === 0) throw new Error(`${name} has no comment in values.yaml.`);
      return rowsOf(value as typeof map, `${name}.`);
    }
    const initial = stringify(value!.toJSON(), { collectionStyle: 'flow', lineWidth: 0 }).trim();
    return `| \`${name}\` | \`${initial}\` | ${comment.trim().replaceAll(/\s+/g, ' ')} |`;
  });
}
