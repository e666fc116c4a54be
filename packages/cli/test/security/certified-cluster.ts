import { SecuredCluster } from './secured-cluster.ts';

/** Returns the flags that name the certificate of a client. */
export const certificateOf = (name: string): string =>
  `--cert cluster/clients/${name}/client.crt --key cluster/clients/${name}/client.key`;

/**
 * A cluster with the configuration that `certs --open-api` writes, which has no token file. `shop`, `rival` and
 * `ops` have certificates.
 */
export class CertifiedCluster extends SecuredCluster {
  override async prepare(ids: readonly string[], { mechanism = 'raft' } = {}): Promise<string> {
    const printed = await this.certify(ids, mechanism);
    await this.succeed({}, 'certs --clients shop=write,rival=write,ops=admin --out cluster');
    return printed;
  }
}
