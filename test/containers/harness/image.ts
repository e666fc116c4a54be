/** @file Builds the product's Containerfile once per run, on a local stand-in for its base. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { madeOnce } from '../../e2e/harness/shared.ts';
import { runToCompletion } from '../../harness/process.ts';
import { startDockerd } from './dockerd.ts';
import { BUSYBOX, CHECKOUT } from './programs.ts';
import { Sandbox } from './sandbox.ts';

const CONTEXT = join(CHECKOUT, 'deployment/container');
const { appVersion } = parse(readFileSync(join(CHECKOUT, 'deployment/helm/Chart.yaml'), 'utf8'));

/** The product's image. It also has this name after `registry.example/` and `localhost/`. */
export const IMAGE = `hypersync:${appVersion}`;
/** An image that has only `/busybox`, and sleeps. */
export const PAUSE_IMAGE = 'localhost/pause:1';

const BUILD = `
  tar -C "$(dirname "$BUSYBOX")" -c busybox |
    docker import --change 'ENTRYPOINT ["/busybox", "sleep", "2147483647"]' --change 'USER 65535' - ${PAUSE_IMAGE}

  # The base trusts the registry as it would trust a public one. Self-tests are slow when containers share few cores.
  install -m 644 "$AUTHORITY" base/etc/registry.crt
  variables='PATH=/usr/local/bin:/usr/bin SSL_CERT_FILE=/etc/registry.crt HYPERSYNC_SELF_TEST_TIMEOUT=600'
  tar -C base -c . |
    docker import --change "ENV $variables" - "$(awk '$1 == "FROM" { print $2; exit }' "$CONTEXT/Containerfile")"

  # Docker 20.10 has no --build-context, so the installer becomes an image with the context's name.
  tar -C "$INSTALLER" -c . | docker import - installer
  docker build --network none --file "$CONTEXT/Containerfile" --tag={,registry.example/,localhost/}${IMAGE} "$CONTEXT"
  docker save --output images.tar {,registry.example/,localhost/}${IMAGE} ${PAUSE_IMAGE}`;

/** Returns an archive of both images. It takes the installer's folder and the file of the registry's CA. */
export async function buildImages(installer: string, authority: string): Promise<string> {
  const built = await madeOnce(`containers-image-${hashContext()}`, async (folder) => {
    await using sandbox = new Sandbox();
    await sandbox.untilOpen();
    await Promise.all([
      startDockerd(sandbox, ['--bridge=none', '--iptables=false']),
      runOutside(join(import.meta.dirname, 'base.sh'), [sandbox.path('base'), process.execPath]),
    ]);
    await sandbox.run(BUILD, { env: { BUSYBOX, CONTEXT, INSTALLER: installer, AUTHORITY: authority } });
    await runOutside('mv', [sandbox.path('images.tar'), folder]);
  });
  return join(built, 'images.tar');
}

/** Hashes the image's sources, so that a change takes effect even if the shared fixtures are kept between runs. */
function hashContext(): string {
  const hash = createHash('sha256').update(BUILD);
  for (const entry of readdirSync(CONTEXT, { recursive: true, withFileTypes: true })) {
    if (entry.isFile() && entry.name !== 'compose.yaml') hash.update(readFileSync(join(entry.parentPath, entry.name)));
  }
  return hash.digest('hex').slice(0, 12);
}

async function runOutside(command: string, args: readonly string[]): Promise<void> {
  const { code, stderr } = await runToCompletion(command, args);
  if (code !== 0) throw new Error(`${command} ended with ${code}:\n${stderr}`);
}
