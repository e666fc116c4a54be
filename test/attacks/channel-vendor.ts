/** @file The real publisher and registry with a stable and a beta channel, for the attacks on releases. */
import { checkOutput } from '@hypersync/manifest/output-schemas';
import { createRegistryServer } from '@hypersync/registry';
import { openRegistry, type Registry } from '@hypersync/registry-client';
import type { FakeVendor } from '@hypersync/testkit';
import { expect, onTestFinished } from 'vitest';
import { Host } from '../../installer/test/fixture.ts';
import { currentAnchor } from '../../packages/delivery/publisher/src/index.ts';
import { runSigning } from '../../packages/delivery/publisher/test/run-cli.ts';
import { copyOfTemplate, vendorThat, type VendorBox } from '../../packages/delivery/publisher/test/test-vendor.ts';

/** Runs a command of `hyper-publish` that must succeed. */
export async function runPublisher(vendor: VendorBox, ...args: string[]): Promise<void> {
  const { code, stderr } = await runSigning(vendor, ...args);
  expect(code, stderr).toBe(0);
}

/** Builds and publishes a version of the gossip plugin. */
export async function release(vendor: VendorBox, version: string, ...flags: string[]): Promise<void> {
  await vendor.build(version, ['gossip']);
  await runPublisher(vendor, 'publish', ...flags);
}

/** Returns a vendor of CORE for one test. Release 2 is stable, and release 3 is in the channel beta. */
export async function vendorWithBeta(): Promise<VendorBox> {
  const vendor = await copyOfTemplate('with a beta', async () => {
    const template = await vendorThat('published');
    await release(template, '1.1.0');
    await release(template, '1.2.0', '--channel', 'beta');
    return template;
  });
  onTestFinished(() => vendor.remove());
  return vendor;
}

/** A host that reaches the vendor's registry through a mirror. */
export class MirroredHost extends Host {
  mirror: (registry: Registry) => Registry = (registry) => registry;

  /** Serves the vendor's tree until the test ends, and installs CORE with an installer of release 1. */
  static async installed(vendor: VendorBox, flags: readonly string[]): Promise<MirroredHost> {
    const { workspace, clock } = vendor;
    const server = await createRegistryServer({ tree: workspace.paths.tree, clock });
    onTestFinished(() => server.close());
    const host = new MirroredHost({ anchor: { ...currentAnchor(workspace), floor: 1 } } as FakeVendor);
    host.overrides = {
      clock,
      env: { HYPERSYNC_REGISTRY: await server.listen(), HYPERSYNC_REGISTRY_KIND: 'hypersync' },
      openRegistry: async (options, unpack) => host.mirror(await openRegistry(options, unpack)),
    };
    await host.#succeed('--tier', 'core', ...flags);
    return host;
  }

  upgrade(...argv: string[]): Promise<void> {
    return this.#succeed('upgrade', '--yes', ...argv);
  }

  async #succeed(...argv: string[]): Promise<void> {
    const { code, stdout, stderr, json } = await this.json(...argv);
    expect(code, stdout + stderr).toBe(0);
    checkOutput(json);
  }
}
