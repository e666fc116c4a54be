import assert from 'node:assert/strict';
import { Vendor } from '../harness/vendor.ts';
import { buildFragileRuntime } from '../upgrades/fragile-release.ts';

/** The mechanism of a new cluster. Governance needs a Byzantine one. */
export const FIRST_MECHANISM = 'pbft';
/** The target of a migration. It suspends governance. */
export const OTHER_MECHANISM = 'raft';
/** Each further one would add its self-test to every upgrade on every host. */
const MECHANISMS = [FIRST_MECHANISM, OTHER_MECHANISM];

/** A vendor with two releases, and an installation of the first in its folder `root`. All seeds of a run share it. */
export interface Releases {
  readonly vendor: Vendor;
  /** The installer's flags that select the vendor's registry. */
  readonly source: readonly string[];
  readonly first: number;
  /** Publishes the second release when it is first needed, and returns its number. */
  second(): Promise<number>;
  /** Issues a license that is newer than the installed one when it is first needed, and returns its file. */
  renewedLicense(): Promise<string>;
}

export async function publishReleases(): Promise<Releases> {
  const vendor = await Vendor.create();
  try {
    await vendor.publishAdvancedWith(MECHANISMS);
    const [license, source] = await Promise.all([vendor.license('Advanced'), vendor.serveAt('127.0.0.1')]);
    const installed = await vendor.install('root', '--tier', 'Advanced', '--license', license, ...source);
    assert.equal(installed.code, 0, installed.stderr);
    // The publisher's workspace takes one change at a time.
    let latest: Promise<unknown> = Promise.resolve();
    const once = <T>(make: () => Promise<T>): (() => Promise<T>) => {
      let made: Promise<T> | undefined;
      return () => {
        made ??= latest.then(make);
        latest = Promise.all([latest, made]);
        return made;
      };
    };
    const second = once(async (): Promise<number> => {
      await buildFragileRuntime(vendor);
      await vendor.publishAdvancedWith(MECHANISMS);
      return (await vendor.install('root', 'plan', ...source)).json.release;
    });
    const renewedLicense = once(async () => {
      const file = vendor.path('renewed.jwt');
      await vendor.publish('license', 'issue', '--customer', 'Customer', '--tier', 'Advanced', '--out', file);
      return file;
    });
    return { vendor, source, first: installed.json.release, second, renewedLicense };
  } catch (thrown) {
    await vendor.close();
    throw thrown;
  }
}
