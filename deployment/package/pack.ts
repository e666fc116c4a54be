/**
 * @file Writes `deployment/dist`, the generated part of the npm package: the vendor's programs as JavaScript, because
 * Node.js does not strip types under `node_modules`, the sandbox in which plugins are checked,
 * and the archive of the sources that they build from.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { createSync } from 'tar';
import { SOURCES_ARCHIVE } from '../../packages/delivery/publisher/src/build/checkout.ts';
import { bundleSandbox, SANDBOX_FILE } from '../../packages/delivery/publisher/src/build/plugin-sandbox.ts';
import { buildInputs } from './build-inputs.ts';

const checkout = join(import.meta.dirname, '..', '..');
const dist = join(checkout, 'deployment', 'dist');

rmSync(dist, { recursive: true, force: true });
await build({
  cwd: checkout,
  input: { 'hyper-publish': 'packages/delivery/publisher/src/main.ts', 'hyper-registry': 'registry/src/main.ts' },
  platform: 'node',
  tsconfig: false,
  // rolldown and its plugin have native code, so npm installs them for the vendor's platform. A vendor who uses an HSM
  // installs pkcs11js beside this package. kerberos is optional and never installed.
  external: [/^rolldown(\/|$)/, 'rolldown-plugin-dts', 'pkcs11js', 'kerberos'],
  output: {
    // `ownCheckout` expects its module to be three levels below the root.
    dir: join(dist, 'programs'),
    entryFileNames: '[name].mjs',
    chunkFileNames: '[name]-[hash].mjs',
    comments: { legal: true },
  },
});
writeFileSync(join(checkout, SANDBOX_FILE), JSON.stringify(await bundleSandbox(checkout)));
createSync(
  {
    cwd: checkout,
    file: join(checkout, SOURCES_ARCHIVE),
    strict: true,
    gzip: true,
    portable: true,
    noMtime: true,
    noDirRecurse: true,
  },
  buildInputs(checkout),
);
