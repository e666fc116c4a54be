import { cpSync } from 'node:fs';
import { basename, join } from 'node:path';
import { toUtf8 } from '@hypersync/base';
import type { TestContext } from 'vitest';
import { madeOnce } from '../../e2e/harness/shared.ts';
import type { Site } from '../../hosts/harness/site.ts';
import { SiteVendor } from '../../hosts/harness/vendor.ts';
import { buildImages } from './image.ts';
import { CHECKOUT } from './programs.ts';
import { Sandbox } from './sandbox.ts';

/** A sandbox that runs containers, with the vendor's registry, the product's image and a customer's work folder. */
export abstract class Platform extends Sandbox {
  #vendor: SiteVendor | null = null;

  /** Stops and starts the registry, issues licenses and publishes releases. */
  get vendor(): SiteVendor {
    if (this.#vendor === null) throw new Error('The platform has not been started.');
    return this.#vendor;
  }

  /** Publishes the next release, whose runtime differs only in its version and a file `NEWS`. Returns the version. */
  publishRelease(): Promise<string> {
    return this.vendor.publishRuntime((files) => files.set('NEWS', toUtf8('A new release.')));
  }

  /** Gives the product's image a further name, such as `registry.example/hypersync:next`. */
  abstract tagImage(name: string): Promise<void>;

  /** Describes the containers, with the ends of their logs. */
  abstract diagnostics(): Promise<string>;

  /** Prints the diagnostics if the test fails. Call it from `beforeEach`. */
  diagnoseOnFailure({ onTestFailed }: Pick<TestContext, 'onTestFailed'>): void {
    onTestFailed(async () => void process.stderr.write(`${await this.diagnostics()}\n`));
  }

  override async close(): Promise<void> {
    try {
      await this.#vendor?.close();
    } finally {
      this.#vendor = null;
      await super.close();
    }
  }

  /** Starts the servers, and loads an archive of images. */
  protected abstract boot(images: string): Promise<void>;

  protected async open(): Promise<this> {
    try {
      await this.untilOpen();
      const site: Pick<Site, 'onBridge'> = { onBridge: (command, args) => this.spawn(command, args) };
      this.#vendor = await SiteVendor.create(site);
      await this.#fillWorkFolder();
      await this.boot(await buildImages(this.path('hyper-install'), this.path('registry-ca.crt')));
      return this;
    } catch (failure) {
      await this.close();
      throw failure;
    }
  }

  async #fillWorkFolder(): Promise<void> {
    const certificates = await madeOnce('hosts-certificates', () => Promise.reject(new Error('SiteVendor makes it.')));
    const delivery = await madeOnce('containers-delivery', async (folder) => {
      await this.vendor.workspace.publish('installer', '--out', folder);
    });
    cpSync(join(certificates, 'ca.crt'), this.path('registry-ca.crt'));
    cpSync(join(delivery, 'hyper-install'), this.path('hyper-install'), { recursive: true });
    const filter = (path: string): boolean => !['node_modules', '.terraform', 'test'].includes(basename(path));
    cpSync(join(CHECKOUT, 'deployment'), this.path('deployment'), { recursive: true, filter });
    this.write('license.jwt', await this.vendor.license('Basic'));
  }
}
