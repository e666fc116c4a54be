/**
 * @file The settings of the type checker and the linter in a new mechanism's folder. They limit `src/` to what the
 * sandbox offers, and a test compares them with the real sandbox.
 */
import { REMOVED_GLOBALS } from '../build/missing-globals.ts';

const COMPILER_OPTIONS = {
  module: 'nodenext',
  target: 'es2026',
  lib: ['es2026'],
  strict: true,
  allowImportingTsExtensions: true,
  erasableSyntaxOnly: true,
  verbatimModuleSyntax: true,
  noEmit: true,
};

const SANDBOX_TYPES = `// The only globals that the sandbox adds to those of ECMAScript. They support strict UTF-8 and nothing else.
declare class TextEncoder {
  encode(text?: string): Uint8Array;
}

declare class TextDecoder {
  constructor(label: 'utf-8', options: { fatal: true; ignoreBOM?: boolean });
  decode(bytes?: Uint8Array): string;
}
`;

const REMOVED_PROPERTIES = [
  { object: 'Math', property: 'random', message: 'Use Prng from @hypersync/consensus-kit, seeded with init.seed.' },
  { object: 'Array', property: 'fromAsync' },
  { object: 'Error', property: 'captureStackTrace' },
  ...['fromBase64', 'fromHex'].map((property) => ({ object: 'Uint8Array', property })),
  ...['localeCompare', 'toLocaleLowerCase', 'toLocaleString', 'toLocaleUpperCase'].map((property) => ({ property })),
];

const LINTER = {
  plugins: ['typescript', 'import'],
  categories: { correctness: 'error' },
  overrides: [
    {
      files: ['src/**'],
      globals: { TextDecoder: 'readonly', TextEncoder: 'readonly' },
      rules: {
        'import/no-nodejs-modules': 'error',
        'no-undef': 'error',
        // TypeScript declares these, so only the linter can tell.
        'no-restricted-globals': ['error', ...REMOVED_GLOBALS],
        'no-restricted-properties': ['error', ...REMOVED_PROPERTIES],
      },
    },
  ],
};

/** The npm packages of these tools. */
export const TOOLS = ['@types/node', 'oxlint', 'typescript'] as const;

/** The npm scripts that run these tools. */
export const TOOL_SCRIPTS = { typecheck: 'tsc -p src && tsc -p test', lint: 'oxlint src test' } as const;

/** Returns the contents of the tools' files, by path. */
export function toolFiles(): (readonly [string, string])[] {
  return [
    ['src/tsconfig.json', jsonText({ compilerOptions: { ...COMPILER_OPTIONS, types: [] } })],
    ['src/sandbox.d.ts', SANDBOX_TYPES],
    ['test/tsconfig.json', jsonText({ extends: '../src/tsconfig.json', compilerOptions: { types: ['node'] } })],
    ['.oxlintrc.json', jsonText(LINTER)],
  ];
}

/** Formats a value as the content of a JSON file. */
export function jsonText(value: object): string {
  return `${JSON.stringify(value, null, 2)}\n`;
}
