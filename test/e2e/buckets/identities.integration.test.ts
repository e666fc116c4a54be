// The clouds' credential libraries call metadata addresses and public hosts by default. They therefore run only here,
// in a network namespace without a route out, and every address is that of a stand-in on loopback.
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { issueCertificates } from '@hypersync/network';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { azuriteCommand, DEFAULT_RETENTION } from '../../../packages/delivery/object-store/test/servers.ts';
import gossip from '../../../packages/mechanisms/gossip/package.json' with { type: 'json' };
import { COMPILE_CACHE } from '../../runner/compile-cache.ts';
import { CAN_ISOLATE, Sandbox } from '../cloud/sandbox.ts';
import { linkInstallation } from '../harness/installation.ts';
import { Vendor, type Run } from '../harness/vendor.ts';
import { PLATFORM_TOKEN, PORTS } from './settings.ts';

type Variables = Readonly<Record<string, string>>;

const source = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const PROGRAMS = `hypersync() { node root/current/runtime/runtime.mjs "$@"; }
hyper-publish() { node '${source('../../../packages/delivery/publisher/src/main.ts')}' "$@"; }
hyper-registry() { node '${source('../../../registry/src/main.ts')}' "$@"; }`;

const ACCOUNT_KEY = randomBytes(32).toString('base64');
const MOTO = `http://127.0.0.1:${PORTS.moto}`;
const METADATA = `http://127.0.0.1:${PORTS.metadata}`;
const AZURITE = `https://127.0.0.1:${PORTS.azurite}/account`;
const S3 = '--endpoint https://s3.invalid';
const AZURE = `--endpoint ${AZURITE}`;

/** Names that end in `.invalid` can be reached only through the proxy. */
const NETWORK: Variables = {
  HTTPS_PROXY: `127.0.0.1:${PORTS.proxy}`,
  SSL_CERT_FILE: 'ca.crt',
  CONSENSUS_CONFIG: 'cluster/a/node.yaml',
  AWS_ACCESS_KEY_ID: '',
  AWS_SECRET_ACCESS_KEY: '',
  AWS_EC2_METADATA_DISABLED: '',
  AWS_EC2_METADATA_SERVICE_ENDPOINT: METADATA,
  AWS_ENDPOINT_URL_STS: 'https://sts.invalid',
  AZURE_POD_IDENTITY_AUTHORITY_HOST: METADATA,
  AZURE_AUTHORITY_HOST: 'https://login.invalid/',
};
const WEB_IDENTITY = { AWS_ROLE_ARN: 'arn:aws:iam::123456789012:role/backups', AWS_WEB_IDENTITY_TOKEN_FILE: 'token' };
const POD_IDENTITY = {
  AWS_CONTAINER_CREDENTIALS_FULL_URI: `${METADATA}/v1/credentials`,
  AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: 'token',
};
const MANAGED_IDENTITY = { AZURE_CLIENT_ID: 'client' };
const WORKLOAD_IDENTITY = { ...MANAGED_IDENTITY, AZURE_TENANT_ID: 'tenant', AZURE_FEDERATED_TOKEN_FILE: 'token' };
const SHARED_KEY = { AZURE_STORAGE_ACCOUNT: 'account', AZURE_STORAGE_KEY: ACCOUNT_KEY };

describe.runIf(CAN_ISOLATE)('behind a proxy, with a locked S3 bucket and an Azure container', () => {
  let sandbox: Sandbox;
  const run = (script: string, env: Variables = {}): Promise<Run> =>
    sandbox.run('.', `${PROGRAMS}\n${script}`, { ...NETWORK, ...env });
  const succeed = async (script: string, env: Variables = {}): Promise<Run> => {
    const result = await run(script, env);
    expect(result.code, result.stdout + result.stderr).toBe(0);
    return result;
  };
  const start = (...command: string[]) =>
    sandbox.start('env', '-C', sandbox.folder, `NODE_COMPILE_CACHE=${COMPILE_CACHE}`, ...command);
  const requests = (): readonly string[] =>
    [...new Set(readFileSync(sandbox.path('requests.log'), 'utf8').trim().split('\n'))].toSorted();

  beforeAll(async () => {
    sandbox = await Sandbox.create();
    const hosts = ['127.0.0.1', 's3.invalid', 'sts.invalid', 'login.invalid', 'account.blob.invalid'];
    const { authority, nodes } = issueCertificates({ nodes: [{ id: 'cloud', hosts }] });
    const { certificate, key } = nodes.get('cloud')!;
    const files = { 'ca.crt': authority.certificate, 'server.crt': certificate, 'server.key': key };
    for (const [name, content] of Object.entries({ ...files, token: PLATFORM_TOKEN, wrong: 'hush' }))
      writeFileSync(sandbox.path(name), content);
    const azurite = azuriteCommand(PORTS.azurite, sandbox.folder);
    azurite.push('--oauth', 'basic', '--cert', sandbox.path('server.crt'), '--key', sandbox.path('server.key'));
    await Promise.all([
      sandbox.start('moto_server', '-H', '127.0.0.1', '-p', String(PORTS.moto)).until('Running on'),
      start(`AZURITE_ACCOUNTS=account:${ACCOUNT_KEY}`, ...azurite).until('successfully listens'),
      start('node', source('stand-ins.ts'), sandbox.folder).until('listening'),
      linkInstallation(sandbox.path('root')),
    ]);

    await succeed(`curl -fsS -X PUT -H 'x-amz-bucket-object-lock-enabled: true' ${MOTO}/locked
      curl -fsS -X PUT -H 'content-type: text/xml' -d '${DEFAULT_RETENTION}' '${MOTO}/locked?object-lock'
      token=$(curl -fsS '${METADATA}/metadata/identity/oauth2/token?client_id=client' | cut -d '"' -f 4)
      curl -fsS --noproxy '*' --cacert ca.crt -X PUT -H "authorization: Bearer $token" '${AZURITE}/blobs?restype=container'
      hypersync certs --nodes a=127.0.0.1:7000 --mechanism raft --out cluster`);
    const [program, configuration] = ['root/current/runtime/runtime.mjs', 'cluster/a/node.yaml'];
    start('node', sandbox.path(program), 'serve', '--config', sandbox.path(configuration));
    await succeed('hypersync status --wait 60; hypersync propose color blue');
  });
  beforeEach(() => writeFileSync(sandbox.path('requests.log'), ''));
  afterAll(() => sandbox.close());

  it.each([
    ['a web identity token', `s3://locked/web ${S3}`, WEB_IDENTITY, ['key ASIA', 's3', 'sts']],
    ['a pod identity', `s3://locked/pod ${S3}`, POD_IDENTITY, ['key POD', 's3']],
    ['an instance role', `s3://locked/instance ${S3}`, {}, ['key INSTANCE', 's3']],
    ['a managed identity', `azure://blobs/managed ${AZURE}`, MANAGED_IDENTITY, ['managed identity']],
    ['a workload identity', `azure://blobs/workload ${AZURE}`, WORKLOAD_IDENTITY, ['workload identity', 'login']],
    ['a shared key', 'azure://blobs/key --endpoint https://account.blob.invalid', SHARED_KEY, ['account.blob']],
  ])('an installed runtime takes backups with %s', async (_, destination, env, [...expected]) => {
    const { stdout } = await succeed(`hypersync backups schedule --to ${destination}; hypersync backups run`, env);
    expect(stdout).toContain('and verified: 1 key');
    // Neither the node nor a metadata service is among the tunnels.
    const lines = expected.map((line) => (line.includes(' ') ? line : `tunnel ${line}.invalid:443`));
    expect(requests()).toEqual(lines.toSorted());
  });

  it('retention goes on under a lock, and says that the bucket keeps the versions', async () => {
    const { stdout, stderr } = await succeed(`hypersync backups schedule --to s3://locked/kept ${S3} --keep 1
      hypersync backups run; hypersync backups run; curl -fsS '${MOTO}/locked?versions&prefix=kept/'`);
    expect(stdout).toMatch(/Backup \w+\/a\/1 was deleted/);
    expect(stdout).toMatch(/<\/StorageClass><Key>kept\/\w+\/a\/0*1-[^<]+part-000001/);
    expect(stderr).toContain('s3://locked/kept has versioning');
  });

  it.each([
    [`s3://locked ${S3}`, { ...POD_IDENTITY, AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: 'wrong' }, 'status: 400'],
    [`s3://locked ${S3}`, { ...WEB_IDENTITY, AWS_WEB_IDENTITY_TOKEN_FILE: 'absent' }, 'ENOENT'],
    [`azure://blobs ${AZURE}`, { ...WORKLOAD_IDENTITY, AZURE_FEDERATED_TOKEN_FILE: 'wrong' }, 'No matching federated'],
    [`azure://blobs ${AZURE}`, { AZURE_CLIENT_ID: 'other' }, 'Identity not found'],
  ])('an identity that is refused at %s says why: %j', async (destination, env, reason) => {
    const { code, stderr } = await run(`hypersync backups list --from ${destination} --verbose`, env);
    expect([code, stderr]).toEqual([77, expect.stringMatching(new RegExp(`HS-1827.*${reason}`, 's'))]);
    expect(stderr).not.toContain('hush');
  });

  it.each([
    ['a web identity token', `s3://locked/tree ${S3}`, WEB_IDENTITY, 4873, true],
    ['a managed identity', `azure://blobs/tree ${AZURE}`, MANAGED_IDENTITY, 4874, false],
  ])('a registry publishes, prunes and signs URLs with %s', async (_, tree, env, port, isVersioned) => {
    const vendor = await Vendor.create();
    await using stack = new AsyncDisposableStack();
    stack.defer(() => vendor.close());
    const license = readFileSync(await vendor.license('PRO'), 'utf8').trim();
    const workspace = `-w '${vendor.path('vendor')}'`;
    const { stdout } = await succeed(
      `hyper-publish tree move --to ${tree} ${workspace}
      hyper-publish yank gossip@${gossip.version} --level warn --reason old ${workspace} --passphrase-file '${vendor.path('pass')}'
      hyper-registry prune --tree ${tree}`,
      env,
    );
    expect(stdout).toMatch(/Removed 0 old metadata files, and [1-9]\d* objects/);
    expect(stdout.includes('The bucket has versioning')).toBe(isVersioned);

    const variables = Object.entries({ ...NETWORK, ...env }).map(([name, value]) => `${name}=${value}`);
    const serve = [source('../../../registry/src/main.ts'), 'serve', '--tree', ...tree.split(' '), '--port', `${port}`];
    await stack.use(start(...variables, 'node', ...serve)).firstLine();
    const get = `curl -fsS --noproxy 127.0.0.1 --cacert ca.crt -H 'authorization: Bearer ${license}'`;
    const raft = `http://127.0.0.1:${port}/@hypersync/mechanism-raft`;
    const tarball = await succeed(`file=$(${get} ${raft} | grep -o '[^/]*\\.tgz' | head -n 1)
      ${get} -L ${raft}/-/$file | tar -tz`);
    expect(tarball.stdout).toContain('package/package.json');
  });
});
