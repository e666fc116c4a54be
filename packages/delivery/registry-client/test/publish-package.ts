import type { ConnectionOptions } from '../src/connection.ts';
import { NpmTarget, type NpmUpload } from '../src/index.ts';

export type PublishRequest = ConnectionOptions & NpmUpload;

/** Publishes one version over a connection of its own. */
export async function publishPackage(request: PublishRequest) {
  using target = new NpmTarget(request);
  return await target.publish(request);
}
