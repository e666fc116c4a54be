/**
 * @file Writes `deployment/dist`, the generated part of the npm package: the vendor's programs as JavaScript, because
 * Node.js does not strip types under `node_modules`, the sandbox in which plugins are checked,
 * the archive of the sources that they build from, the commit of those sources, and the programs' license notices.
 */
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { build } from 'rolldown';
import { createSync } from 'tar';
import { SOURCES_ARCHIVE } from '../../packages/delivery/publisher/src/build/checkout.ts';
import { NOTICES_FILE, thirdPartyNotices } from '../../packages/delivery/publisher/src/build/notices.ts';
import { bundleSandbox, SANDBOX_FILE } from '../../packages/delivery/publisher/src/build/plugin-sandbox.ts';
import { checkoutRevision, REVISION_FILE } from '../../packages/delivery/publisher/src/build/source-revision.ts';
import { buildInputs } from './build-inputs.ts';

const checkout = join(import.meta.dirname, '..', '..');
const dist = join(checkout, 'deployment', 'dist');

rmSync(dist, { recursive: true, force: true });
const { output } = await build({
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
const modules = output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
writeFileSync(join(dist, NOTICES_FILE), (await thirdPartyNotices(modules))!);
writeFileSync(join(checkout, REVISION_FILE), JSON.stringify(checkoutRevision(checkout)));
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
