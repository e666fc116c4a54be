// @module-tag slow
/** @file Every setting, flag, command and variable that an error recommends must exist for its reader. */
import { execFileSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { rolldown } from 'rolldown';
import { parseSync } from 'rolldown/utils';
import { beforeAll, expect, it } from 'vitest';
import { codes, ERRORS } from '../../packages/base/src/index.ts';
import { adaptVendorAdvice } from '../../packages/base/src/steps/index.ts';
import { SPELLINGS } from '../../packages/cli/src/command-line/spellings.ts';
import { loadCatalog } from '../../packages/delivery/manifest/src/index.ts';
import { NODE_SETTINGS } from '../../packages/runtime/settings/src/node-setting-names.ts';
import { filesBelow, read, ROOT } from './source-files.ts';

const PROGRAMS = {
  hypersync: 'packages/cli/src/main.ts',
  'hyper-install': 'installer/src/main.ts',
  'hyper-publish': 'packages/delivery/publisher/src/main.ts',
  'hyper-registry': 'registry/src/main.ts',
};

/** Names that belong to curl, Node.js, npm, Verdaccio, Gitea, openssl and SELinux. */
const FOREIGN = new Set([
  'NODE_PATH',
  'node_modules',
  'HTTP_PROXY',
  '--ignore-scripts',
  'ROOT_URL',
  'VERDACCIO_PUBLIC_URL',
  'print_certs',
  'bin_t',
]);

const SOURCES = ['packages', 'installer', 'registry'].flatMap((folder) =>
  filesBelow(folder, (path) => /\/src\/(?!generated\/).*\.ts$/.test(path) && !/testkit|benchmark|examples/.test(path)),
);

/** The words that may follow each command, such as `hypersync members`: its flags, subcommands and argument values. */
const commands = new Map<string, readonly string[]>();
const known = new Set<string>();

beforeAll(() => {
  for (const [program, main] of Object.entries(PROGRAMS)) {
    const script = execFileSync(process.execPath, [join(ROOT, main), 'completion', 'bash'], { encoding: 'utf8' });
    for (const [, path = '', words = ''] of script.matchAll(/^ +(?:'(.*) ')?\*\) words='(.*)' ;;$/gm))
      commands.set(`${program} ${path}`.trim(), [...words.split(' '), '--help']);
  }
  const schemas = filesBelow('schemas', (path) => path.endsWith('.json') && !path.includes('/output-'));
  const code = SOURCES.map(read).join('\n');
  const names = [
    ...[...commands.values()].flat(),
    ...schemas.flatMap((path) => propertiesOf(JSON.parse(read(path)))),
    ...propertiesOf(JSON.parse(read('packages/runtime/api/openapi.json'))),
    ...propertiesOf(JSON.parse(read('deployment/helm/values.schema.json'))),
    ...Array.from(read('packages/runtime/client/src/connect-options.ts').matchAll(/^  (\w+): /gm), ([, name]) => name!),
    ...Array.from(
      read('packages/services/agents/src/core/types.ts').matchAll(/readonly (\w+)\?: /g),
      ([, name]) => name!,
    ),
    ...loadCatalog().mechanisms.flatMap(({ defaults }) => Object.keys(defaults)),
    ...NODE_SETTINGS.flatMap(({ name, path }) => [
      `CONSENSUS_${name.toUpperCase().replaceAll('-', '_')}`,
      path.slice(1).join('.'),
    ]),
    'protocol.config',
    // A variable exists if the code reads it by name.
    ...code.matchAll(/['"]([A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+)['"]/g).map(([, name]) => name!),
  ];
  for (const name of names) known.add(name);
});

function propertiesOf(schema: unknown): readonly string[] {
  if (typeof schema !== 'object' || schema === null) return [];
  const { properties = {} } = schema as { readonly properties?: object };
  return [...Object.keys(properties), ...Object.values(schema).flatMap(propertiesOf)];
}

interface Syntax {
  readonly type?: string;
  readonly name?: string;
  readonly value?: unknown;
  readonly key?: Syntax;
  readonly id?: Syntax;
  readonly callee?: Syntax;
  readonly arguments?: readonly Syntax[];
  readonly quasis?: readonly { readonly value: { readonly cooked: string } }[];
  readonly expressions?: readonly Syntax[];
}

/** Returns the text of everything named like a hint, and of usage errors. An interpolated value becomes `…`. */
function adviceIn(syntax: unknown, isAdvice = false): readonly string[] {
  if (typeof syntax !== 'object' || syntax === null) return [];
  const node = syntax as Syntax;
  if (node.type === 'Literal')
    return isAdvice && typeof node.value === 'string' && node.value.includes(' ') ? [node.value] : [];
  if (isAdvice && node.quasis !== undefined)
    return [node.quasis.map(({ value }) => value.cooked).join('…'), ...adviceIn(node.expressions, true)];
  const name = node.key?.name ?? node.id?.name ?? node.callee?.name ?? '';
  const begins = /hint|advice|remedy|^fix$|^usageError$/i.test(name);
  return Object.values(node).flatMap((child) => adviceIn(child, isAdvice || begins));
}

const NAMES = [
  /(?<![\w-])--[a-z][a-z-]*[a-z](?![\w…-])/g,
  /\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b/g,
  /\b[a-z]+(?:_[a-z]+)+\b/g,
  /\b[a-z]{2,}(?:[A-Z][a-z]+)+\b(?!\()/g,
  /\b(?:protocol|security|fault_tolerance)\.[a-z_]+/g,
];

/** Returns the names in a text that no configuration or command table has. */
function unknownIn(text: string): readonly string[] {
  const names = NAMES.flatMap((pattern) => text.match(pattern) ?? []);
  return [...names.filter((name) => !known.has(name) && !FOREIGN.has(name)), ...invalidCommandsIn(text)];
}

/** Checks each `run <program> <command>`, and that the flags directly after a command belong to it. */
function invalidCommandsIn(text: string): readonly string[] {
  const pattern =
    /([Rr]un:? )?\b(hypersync|hyper-(?:install|publish|registry))((?: [a-z][a-z-]*)*)((?: --[a-z-]+(?: [A-Z…][^\s,.]*)?)*)/g;
  return [...text.matchAll(pattern)].flatMap(([, run, program = '', rest = '', flags = '']) => {
    const words = rest.split(' ').filter((word) => word !== '');
    let command = program;
    while (commands.has(`${command} ${words[0]}`)) command += ` ${words.shift()}`;
    if (run !== undefined && command === 'hypersync' && words.length > 0) return [`hypersync ${words[0]}`];
    // More than one further word is prose, and the flags may then belong to anything.
    const given = words.length > (command === program ? 0 : 1) ? [] : (flags.match(/--[a-z-]+/g) ?? []);
    const defaults = SPELLINGS.defaults?.[command.replace(/^hypersync /, '')] ?? [];
    const allowed = [program, command, ...defaults.map((name) => `${command} ${name}`)].flatMap((one) =>
      commands.get(one)!,
    );
    return given.filter((flag) => !allowed.includes(flag)).map((flag) => `${command} ${flag}`);
  });
}

it('the check detects settings, variables, flags and commands that do not exist', () => {
  const text = 'Raise stepTimeoutMs, step_timeout or CONSENSUS_STEP. Run hypersync repair, or hypersync status --to X.';
  const found = ['CONSENSUS_STEP', 'step_timeout', 'stepTimeoutMs', 'hypersync repair', 'hypersync status --to'];
  expect(unknownIn(text)).toEqual(found);
  expect(unknownIn('Set protocol.timeout or data_dir, then run hypersync migrate start --to X.')).toEqual([]);
});

it('the error tables recommend only what exists', () => {
  const unknown = Object.entries(ERRORS).flatMap(([code, { hint }]) =>
    unknownIn(hint).map((name) => `${code}: ${name}`),
  );
  expect(unknown).toEqual([]);
});

it('the hints in the source recommend only what exists', () => {
  const mayAdvise = (path: string): boolean => /hint|advice|remedy|\bfix\b|usageError/i.test(read(path));
  const hints = SOURCES.filter((path) => !path.includes('base/src/errors/') && mayAdvise(path)).flatMap((path) =>
    adviceIn(parseSync(path, read(path), { lang: 'ts' }).program).map((text) => ({ path, text })),
  );
  expect(hints.length).toBeGreaterThan(100);
  expect(hints.flatMap(({ path, text }) => unknownIn(text).map((name) => `${path}: ${name}`))).toEqual([]);
});

const unchanged = (text: string): string => text;

/** `neighbors` are the other programs that a program's user has. `exempt` is advice that is for somebody else. */
const AUDIENCES = [
  {
    name: 'hyper-install',
    adapt: unchanged,
    neighbors: ['hypersync'],
    exempt: [ERRORS[codes.noTrustAnchor].hint],
  },
  {
    name: 'hyper-publish',
    adapt: adaptVendorAdvice,
    neighbors: ['hyper-registry'],
    exempt: [ERRORS[codes.installerOlderThanPublished].hint],
  },
  {
    name: 'hyper-registry',
    adapt: adaptVendorAdvice,
    neighbors: ['hyper-publish'],
    // The server sends these to its clients, and prints none of them.
    exempt: [codes.licenseRequired, codes.reportRejected, codes.customerRateLimited].map((code) => ERRORS[code].hint),
  },
];

/** Returns the hints in the code of ours that a program can reach, and those of the error codes that it uses. */
async function reachableAdvice(main: string): Promise<ReadonlyMap<string, string>> {
  const external = (id: string): boolean => !/^(\.|\/|@hypersync\/)/.test(id);
  await using bundle = await rolldown({ input: main, platform: 'node', tsconfig: false, external, logLevel: 'silent' });
  const { output } = await bundle.generate({});
  const advice = new Map<string, string>();
  for (const [id, { code }] of output.flatMap((chunk) =>
    chunk.type === 'chunk' ? Object.entries(chunk.modules) : [],
  )) {
    if (code === null || !id.endsWith('.ts') || /base\/src\/(errors|steps)\//.test(id)) continue;
    for (const [, name] of code.matchAll(/\bcodes\.(\w+)/g)) {
      const used = codes[name as keyof typeof codes];
      if (Object.hasOwn(ERRORS, used)) advice.set(ERRORS[used].hint, used);
    }
    if (!/hint|advice|remedy/i.test(code)) continue;
    for (const text of adviceIn(parseSync('module.js', code).program)) advice.set(text, relative(ROOT, id));
  }
  return advice;
}

/** Returns the programs and flags in a text that the user lacks. Flags after another program's name are its own. */
function foreignIn(text: string, programs: readonly string[], flags: ReadonlySet<string>): readonly string[] {
  const named = text.match(/\bhyper-(?:install|publish|registry)\b(?![.-]\w)|(?<![@/])\bhypersync(?= [a-z])/g) ?? [];
  const own = programs.slice(1).concat('npm', 'git', 'systemctl', 'openssl').join('|');
  const bare =
    text.replaceAll(new RegExp(`\\b(${own}) .*?(?=\\. |$)`, 'gs'), '').match(/(?<![\w-])--[a-z][a-z-]*[a-z]/g) ?? [];
  return [...named.filter((one) => !programs.includes(one)), ...bare.filter((flag) => !flags.has(flag))];
}

it('the check finds another program’s command and flag', () => {
  const text = 'Pass --ca or --tree. Run hyper-install doctor, or hyper-publish publish --renew.';
  expect(foreignIn(text, ['hyper-registry', 'hyper-publish'], new Set(['--tree']))).toEqual(['hyper-install', '--ca']);
});

it.each(AUDIENCES)('$name recommends only its own flags, and programs that its user has', async (program) => {
  const { name, adapt, neighbors, exempt } = program;
  const main = join(ROOT, PROGRAMS[name as keyof typeof PROGRAMS]);
  const flags = new Set([...commands].flatMap(([command, words]) => (command.split(' ')[0] === name ? words : [])));
  const advice = await reachableAdvice(main);
  expect(advice.size).toBeGreaterThan(40);
  const faults = [...advice]
    .filter(([text]) => !exempt.some((hint) => hint === text))
    .flatMap(([text, source]) =>
      foreignIn(adapt(text), [name, ...neighbors], flags).map((word) => `${source}: ${word} in ${text}`),
    );
  expect(faults).toEqual([]);
});
