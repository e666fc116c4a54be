import { describe, expect, it } from 'vitest';
import { rewriteBuiltinImports } from '../../src/build/builtin-imports.ts';

const direct = (code: string) => rewriteBuiltinImports('x.mjs', code);
const take = (name: string): string => `globalThis.process.getBuiltinModule("${name}")`;

describe('the rewriting of imports of Node.js modules', () => {
  it.each([
    ["import fs from 'node:fs';", `const fs = ${take('node:fs')};`],
    ["import * as path from 'path';", `const path = ${take('path')};`],
    ["import { join, sep as s } from 'node:path';", `const { join, sep: s } = ${take('node:path')};`],
    ["import { default as os } from 'node:os';", `const os = ${take('node:os')};`],
    ["import e, { once } from 'events';", `const e = ${take('events')};\nconst { once } = ${take('events')};`],
    ['const u = f(__require("util"), 1);', `const u = f(${take('util')}, 1);`],
  ])('rewrites %s', async (before, after) => {
    expect(await direct(`${before}\nmore();`)).toBe(`${after}\nmore();`);
  });

  it.each([
    "import 'node:fs';",
    "import { x } from './chunk.mjs';",
    "import x from 'kerberos';",
    "const y = await import('node:fs');",
    'const k = __require("kerberos");',
    'const quoted = \'__require("util")\';',
  ])('leaves %s unchanged', async (code) => {
    expect(await direct(code)).toBe(code);
  });

  it('preserves the imported values, also with several imports in one file', async () => {
    const code = "import { sep } from 'node:path';\nimport os, { EOL } from 'node:os';\nexport { sep, EOL, os };";
    const load = (text: string): Promise<object> => import(`data:text/javascript,${encodeURIComponent(text)}`);
    const text = await direct(code);
    expect(text).not.toContain('import');
    expect({ ...(await load(text)) }).toEqual({ ...(await load(code)) });
  });
});
