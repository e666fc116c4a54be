import { createHash } from 'node:crypto';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import type { Host } from '../hosts/harness/host.ts';
import { Site } from '../hosts/harness/site.ts';
import { connectBridge, launch, setMocksReachable, untilBooted, type Mocks } from './cloud/instances.ts';
import { CAN_ISOLATE, Sandbox } from './cloud/sandbox.ts';
import { copyInstallation } from './harness/installation.ts';
import { blocksOf } from './harness/manual.ts';
import { Vendor } from './harness/vendor.ts';
import { buildFragileRuntime } from './upgrades/fragile-release.ts';

const PAGE = 'deployment/cloud/README.md';
const [AWS, AZURE, SHARED] = ['deployment/cloud/aws', 'deployment/cloud/azure', 'deployment/cloud/shared'];
const API = '--api https://10.20.0.10:8443 --ca identities/ca.crt --token-file identities/admin.token';
const [MOTO, SERVICES] = ['http://127.0.0.1:5000', 'http://127.0.0.1:5001'];
const INSTALLER = 'hyper-install-linux-x64';
const WITH_N4 = 'members = merge(var.cluster.members, { n4 = "10.20.0.11" })';
const SSH_KEY = 'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl';
const beside = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

let site: Site;
let sandbox: Sandbox;
let vendor: Vendor;
let mocks: Mocks;
const instances = new Map<string, Host>();
const read = (...path: string[]): string => readFileSync(sandbox.path(...path), 'utf8');

/** Runs a script that must succeed, and returns its output. */
async function succeed(folder: string, script: string): Promise<string> {
  const { code, stdout, stderr } = await sandbox.run(folder, script);
  expect(code, `${stdout.slice(-600)}${stderr}`).toBe(0);
  return stdout;
}

/** The attributes of each instance of a resource type in the AWS state. */
// oxlint-disable-next-line typescript/no-explicit-any
function resources(type: string): any[] {
  if (!existsSync(sandbox.path(AWS, 'terraform.tfstate'))) return [];
  const state = JSON.parse(read(AWS, 'terraform.tfstate') || '{"resources":[]}') as {
    resources: { type: string; instances: { attributes: unknown }[] }[];
  };
  return state.resources.flatMap((one) => (one.type === type ? one.instances.map(({ attributes }) => attributes) : []));
}

/** Runs `hypersync` in a module's folder. */
const hypersync = (folder: string, args: string): Promise<string> =>
  succeed(folder, `node '${sandbox.path('root/current/runtime/runtime.mjs')}' ${args}`);

/** Sends a request to the REST API of the member n1. */
function request(path: string, options = ''): Promise<string> {
  const credentials = '--cacert identities/ca.crt --oauth2-bearer "$(cat identities/admin.token)"';
  return succeed(AWS, `curl --fail-with-body ${credentials} ${options} https://10.20.0.10:8443${path}`);
}

const releaseOn = (instance: string): number =>
  JSON.parse(read(instance, 'volume/hypersync/current/lock.json')).manifest.release;

/** Unpacks an AWS instance's user data, as cloud-init does. */
const userDataOf = (instance: { user_data_base64: string }): string =>
  gunzipSync(Buffer.from(instance.user_data_base64, 'base64')).toString();

/** Boots an instance with a blank data disk, or with that of the instance `replaced`. Returns the log of its boot. */
async function boot(name: string, userData: string, replaced?: string): Promise<string> {
  const volume = sandbox.path(name, 'volume');
  mkdirSync(sandbox.path(name));
  if (replaced !== undefined) renameSync(sandbox.path(replaced, 'volume'), volume);
  const host = await launch(site, mocks, userData, volume);
  instances.set(name, host);
  return untilBooted(host);
}

/** Turns instances off, which frees their addresses. */
async function stop(...names: string[]): Promise<void> {
  await Promise.all(names.map((name) => instances.get(name)!.cutPower()));
}

/**
 * Evaluates the module that both clouds share, which needs no provider, and prints the last member's user data.
 * `changes` overrides the manual's settings, and `choice` sets a release or a channel.
 */
function evaluateShared(changes: string, { blob = 'genuine', choice = '' } = {}): ReturnType<Sandbox['run']> {
  const urls = `secret_url = "${SERVICES}/secrets/node", installer_url = "${SERVICES}/installer/${blob}"`;
  const module = `variable "cluster" {}
    module "cluster" {
      source = "../cluster"
      cloud = "azure"
      machine = []
      cluster = merge(var.cluster, { ${changes} })
      release = { tier = "Basic", revision = 1, allow_loss = false, ${choice} }
      boot_settings = { for id in ["n1", "n2", "n3", "n4"] : id => { disk = "/dev/disk/lun0", client_id = "c", ${urls} } }
    }
    output "user_data" { value = reverse(values(module.cluster.user_data))[0] }
    output "fingerprint" { value = module.cluster.fingerprints["n1"] }\n`;
  writeFileSync(sandbox.path(SHARED, 'main.tf'), module);
  return sandbox.run(SHARED, 'tofu init >&2; tofu apply -auto-approve >&2; tofu output -raw user_data');
}

/** Makes the stand-in for Key Vault serve this member's files. */
function serveSecretOf(id: string): void {
  const files = readdirSync(sandbox.path(SHARED, 'identities', id)).map((name) => `identities/${id}/${name}`);
  const paths = [...files, 'identities/api.tokens', 'license.jwt'];
  const secret = paths.map((path) => [path.split('/').pop(), read(SHARED, path)]);
  writeFileSync(sandbox.path('secret.json'), JSON.stringify(Object.fromEntries(secret)));
}

/** Boots the member n3, or n4, which the manual's cluster does not have yet. */
async function bootAzure(name: string, id: 'n3' | 'n4', choice = '', replaced?: string): Promise<string> {
  const { stdout } = await evaluateShared(id === 'n4' ? WITH_N4 : '', { choice });
  serveSecretOf(id);
  return boot(name, stdout, replaced);
}

/** Follows the manual up to the deployment, with the files that a customer receives. */
async function prepare(): Promise<void> {
  await vendor.publish('installer', '--platform', 'linux-x64', '--out', vendor.folder);
  cpSync(vendor.path('deployment'), sandbox.path('deployment'), { recursive: true });
  await copyInstallation(sandbox.path('root'));
  const command = `hypersync() { node '${sandbox.path('root/current/runtime/runtime.mjs')}' "$@"; }`;
  await succeed(AWS, `${command}\n${blocksOf(PAGE, 'Create the identities')[0]}`);
  cpSync(await vendor.license('Basic'), sandbox.path(AWS, 'license.jwt'));
  cpSync(vendor.path(INSTALLER), sandbox.path(AWS, INSTALLER));
  await succeed(
    AWS,
    `mkdir ../shared; for to in azure shared; do cp -al identities license.jwt ${INSTALLER} ../$to; done`,
  );

  const digest = createHash('sha256')
    .update(readFileSync(vendor.path(INSTALLER)))
    .digest('hex');
  const [cluster, aws, azure] = blocksOf(PAGE, 'Describe the cluster', 'hcl');
  const write = (folder: string, more = ''): void =>
    writeFileSync(sandbox.path(folder, 'terraform.tfvars'), cluster!.replace('DIGEST FROM YOUR VENDOR', digest) + more);
  const endpoints = ['ec2', 'iam', 'kms', 's3', 'secretsmanager', 'sts'].map((name) => `${name} = "${MOTO}"`);
  write(AWS, `${aws}registry_bucket = "acme-registry"\nendpoints = { ${endpoints.join()} }\n`);
  write(AZURE, azure!.replace('YOUR PUBLIC KEY', SSH_KEY));
  write(SHARED);
}

async function startServices(): Promise<void> {
  serveSecretOf('n3');
  mocks = { metadataUrl: SERVICES, ports: [MOTO, SERVICES, vendor.address].map((url) => new URL(url).port) };
  await connectBridge(site, mocks);
  const services = [beside('cloud/services.ts'), '5001', sandbox.path('secret.json'), vendor.path(INSTALLER)];
  const registry = ['serve', '--tree', vendor.path('vendor/tree'), '--port', new URL(vendor.address).port];
  // The disk image that moto starts an instance from must exist.
  const image = { ami_id: 'ami-0123456789abcdef0', name: 'linux', description: '', owner_id: '123456789012' };
  const kind = { public: true, state: 'available', architecture: 'x86_64', virtualization_type: 'hvm' };
  const disk = { image_type: 'machine', platform: null, root_device_type: 'ebs', root_device_name: '/dev/sda1' };
  writeFileSync(sandbox.path('amis.json'), JSON.stringify([{ ...image, ...kind, ...disk, sriov: 'simple' }]));
  const moto = [`MOTO_AMIS_PATH=${sandbox.path('amis.json')}`, 'moto_server', '-H', '127.0.0.1', '-p', '5000'];
  await Promise.all([
    sandbox.start('node', ...services).until('listening'),
    sandbox.start('node', beside('../../registry/src/main.ts'), ...registry).until(vendor.address),
    sandbox.start('env', ...moto).until('Running on'),
  ]);
}

describe('the government cloud modules', { timeout: 600_000 }, () => {
  beforeEach(({ skip }) => skip(!CAN_ISOLATE, 'network and mount namespaces need root'));
  beforeAll(async () => {
    if (!CAN_ISOLATE) return;
    [site, vendor] = await Promise.all([Site.create({ packages: ['python3'] }), Vendor.create()]);
    sandbox = await Sandbox.create(site);
    await prepare();
    await startServices();
  }, 600_000);
  afterAll(async () => {
    try {
      // The hosts go first, because their volumes are in the sandbox.
      await site?.close();
    } finally {
      await Promise.all([sandbox?.close(), vendor?.close()]);
    }
  });

  it.each([
    ['registry = "https://r.s3.us-east-1.amazonaws.com"', 'outside the government partition'],
    ['registry = "https://r.blob.core.windows.net/a"', 'outside the government partition'],
    ['installer_sha256 = "00"', 'digest is not installer_sha256'],
    ['members = { n1 = "10.20.0.10", n2 = "10.20.0.11", n3 = "10.20.2.10" }', 'spread evenly'],
    ['members = { n1 = "10.20.0.11", n2 = "10.20.1.10", n3 = "10.20.2.10" }', 'node.yaml must have its address'],
    ['client_cidrs = ["0.0.0.0/0"]', 'none wider than /8'],
    ['license_file = null', 'needs license_file'],
  ])('refuse %s', async (changes, message) => {
    const { code, stderr } = await evaluateShared(changes);
    expect([code, stderr.replaceAll(/\s+/g, ' ')]).toEqual([1, expect.stringContaining(message)]);
  });

  it.each([
    ['pin = 2027.10', 'release must be the name or number of a release in quotes'],
    ['pin = "8\\nEND_OF_FILE"', 'release must be'],
    ['channel = "$(beta)"', 'channel must be'],
  ])('refuse %s', async (choice, message) => {
    const { code, stderr } = await evaluateShared('', { choice });
    expect([code, stderr.replaceAll(/\s+/g, ' ')]).toEqual([1, expect.stringContaining(message)]);
  });

  it('accept the installed version of the AWS provider', async () => {
    // This uses a copy, because a lock file would make every later command hash the provider.
    const { stdout } = await sandbox.run(AWS, 'mkdir ../copy; cp *.tf ../copy; cd ../copy; tofu init');
    expect(stdout).toMatch(/Installed .*hashicorp\/aws v6/);
  });

  it('refuse an AWS region, ARN or endpoint of another partition, and change nothing', async () => {
    const settings = [
      'region=us-east-1',
      'kms_key_arn=arn:aws:kms:us-east-1:123456789012:key/a',
      'permissions_boundary_arn=arn:aws:iam::123456789012:policy/a',
      'endpoints={kms="https://kms.us-west-2.amazonaws.com"}',
    ];
    const env = { TF_CLI_ARGS_plan: settings.map((one) => `'-var=${one}'`).join(' ') };
    const { code, stderr } = await sandbox.run(AWS, '../../deploy.sh --cloud . --tier Basic', env);
    expect(code).toBe(78);
    for (const message of [
      'region is outside AWS GovCloud',
      'permissions_boundary_arn must be',
      'kms_key_arn must be',
      'endpoints must map',
    ])
      expect(stderr).toContain(message);
    expect(readdirSync(sandbox.path(AWS)).filter((name) => /tfstate|release/.test(name))).toEqual([]);
  });

  it('do not run an installer that has another digest', async () => {
    onTestFinished(() => stop('altered'));
    const { stdout } = await evaluateShared('', { blob: 'altered' });
    await expect(boot('altered', stdout)).rejects.toThrow('so it was not run');
    expect(await instances.get('altered')!.run('ls /')).not.toContain('altered-installer-ran');
  });

  it('deploy to AWS, boot members that form a cluster, and then plan no change', async () => {
    const deployed = succeed(
      AWS,
      `export HYPERSYNC_READY_TIMEOUT=240 TMPDIR=${sandbox.folder}\n${blocksOf(PAGE, 'Deploy')[0]}`,
    );
    const booted = async (): Promise<void> => {
      const forAzure = (await evaluateShared('')).stdout;
      await expect.poll(() => resources('aws_instance').length, { timeout: 400_000, interval: 500 }).toBe(3);
      // Keep the plan that deploy.sh applied, for the search below.
      await succeed('.', 'cp tmp.*/plan plan');
      const [first, second] = resources('aws_instance');
      const scripts: string[] = [userDataOf(first), userDataOf(second), forAzure];
      await Promise.all(scripts.map((script, index) => boot(`n${index + 1}`, script)));
    };
    const [output] = await Promise.all([deployed, booted()]);
    expect(output).toContain('No changes.');

    expect(await hypersync(AWS, `status ${API} --output json`)).toContain('raft');
    expect(await instances.get('n1')!.run('stat --format %a /etc/hypersync/n1/node.key')).toBe('640');
    expect(readdirSync(sandbox.path('n1/volume/hypersync-nodes/n1'))).not.toEqual([]);
  });

  it("bring an instance's node back after a reboot, without the secret store and the registry", async () => {
    const host = instances.get('n1')!;
    await request('/v1/proposals', `--json '{"key":"greeting","value":"hello"}'`);
    await setMocksReachable(host, false);
    onTestFinished(() => setMocksReachable(host, true));
    await host.reboot();
    expect(await untilBooted(host)).toContain('using the files from the previous boot');
    expect(await host.run('systemctl is-active hypersync@n1 hypersync-updater@n1')).toBe('active\nactive');
    await host.until('curl --fail --cacert /etc/hypersync/n1/ca.crt https://10.20.0.10:8443/readyz');
    expect(await request('/v1/values/greeting')).toContain('hello');
  });

  describe('after the channel has moved on', () => {
    let deployed: number;
    beforeAll(async () => {
      if (!CAN_ISOLATE) return;
      deployed = releaseOn('n1');
      symlinkSync(sandbox.path('root'), vendor.path('root'));
      await buildFragileRuntime(vendor);
      await vendor.publish('publish');
      await hypersync(SHARED, 'certs --nodes n4=10.20.0.11:7000 --out identities');
    }, 600_000);
    afterAll(() => stop(...instances.keys()));

    it("give a new member the cluster's release, and leave the others current", async () => {
      const fingerprint = (): string => JSON.parse(read(SHARED, 'terraform.tfstate')).outputs.fingerprint.value;
      const before = fingerprint();
      await bootAzure('new', 'n4');
      await stop('new');
      expect([releaseOn('new'), fingerprint()]).toEqual([deployed, before]);
      // Without this file, the host follows the channel stable, as the others do.
      expect(existsSync(sandbox.path('new/volume/hypersync/choice.json'))).toBe(false);
    });

    it("let each host's updater offer the new release", async () => {
      const { plan } = JSON.parse(await hypersync(AWS, `upgrade plan ${API} --output json`));
      expect(plan).toMatchObject({ release: deployed + 1, problems: [] });
    });

    it('let "hypersync upgrade" upgrade every host', async () => {
      await hypersync(AWS, `upgrade ${API} --yes --soak 0`);
      expect(['n1', 'n2', 'n3'].map(releaseOn)).toEqual([deployed + 1, deployed + 1, deployed + 1]);
    });

    it('keep that release on a replaced instance', async () => {
      await stop('n3');
      await bootAzure('replaced', 'n3', '', 'n3');
      expect(releaseOn('replaced')).toBe(deployed + 1);
    });

    it("prefer the cluster's release to an older pin", async () => {
      await bootAzure('pinned', 'n4', `pin = "${deployed}"`);
      expect(releaseOn('pinned')).toBe(deployed + 1);
    });

    it('install nothing on a joining member until a peer answers', async () => {
      await stop(...instances.keys());
      onTestFinished(() => stop('alone'));
      await expect(bootAzure('alone', 'n4')).rejects.toThrow('no member of the cluster answers');
      expect(readdirSync(sandbox.path('alone/volume/hypersync'))).toEqual([]);
    });

    it('install the pinned release on the first member of a cluster', async () => {
      await bootAzure('first', 'n3', `pin = "${deployed}"`);
      expect(releaseOn('first')).toBe(deployed);
    });

    it('pass a channel on to the installer', async () => {
      await stop('first');
      const booted = bootAzure('lost', 'n3', 'channel = "nightly"');
      await expect(booted).rejects.toThrow('The vendor has no channel "nightly"');
    });
  });

  it('let AWS members reach the API of their peers', () => {
    const { ingress, egress } = resources('aws_security_group').find(({ name }) => name === 'prod-members');
    const rule = expect.objectContaining({ from_port: 8443, to_port: 8443, self: true });
    expect([ingress, egress]).toEqual([expect.arrayContaining([rule]), expect.arrayContaining([rule])]);
  });

  it('give each AWS member a zone, encrypted disks, IMDSv2 and access to only its own secret', () => {
    const [key] = resources('aws_kms_key');
    expect(resources('aws_ebs_volume')).toMatchObject(
      ['a', 'b', 'c'].map((zone) => ({
        availability_zone: `us-gov-west-1${zone}`,
        encrypted: true,
        kms_key_id: key.arn,
      })),
    );
    const secrets = resources('aws_secretsmanager_secret');
    expect(resources('aws_instance')).toHaveLength(3);
    for (const [index, instance] of resources('aws_instance').entries()) {
      expect(instance).toMatchObject({
        private_ip: `10.20.${index}.10`,
        metadata_options: [{ http_tokens: 'required' }],
      });
      expect(Buffer.from(instance.user_data_base64, 'base64').length).toBeLessThan(16_384);
      const { policy } = resources('aws_iam_role_policy')[index];
      expect(secrets.filter(({ arn }) => policy.includes(arn))).toEqual([secrets[index]]);
      expect(policy).not.toMatch(/\*|arn:aws:/);
    }
  });

  it("let AWS members read the installer's bucket and the registry's, and no other", () => {
    const { policy } = resources('aws_vpc_endpoint').find(({ service_name: name }) => name.endsWith('.s3'));
    const buckets = [resources('aws_s3_bucket')[0].bucket, 'acme-registry'];
    expect(JSON.parse(policy).Statement).toMatchObject(
      buckets.map((bucket) => ({ Action: 's3:GetObject', Resource: `arn:aws-us-gov:s3:::${bucket}/*` })),
    );
  });

  it('keep keys and the license out of the state, a plan and user data, and destroy everything', async () => {
    const state = read(AWS, 'terraform.tfstate');
    const unpack =
      'import sys, zipfile; z = zipfile.ZipFile("plan"); [sys.stdout.buffer.write(z.read(n)) for n in z.namelist()]';
    const plan = await succeed('.', `python3 -c '${unpack}'`);
    expect(plan).toContain('hypersync-boot.service');
    const userData = resources('aws_instance').map(userDataOf).join();
    const keys = ['ca.key', 'n1/node.key', 'n1/signing.key'].map(
      (name) => read(AWS, 'identities', name).split('\n')[1]!,
    );
    const secrets = ['PRIVATE KEY', ...keys, read(AWS, 'license.jwt').trim()];
    expect(secrets.filter((secret) => [state, plan, userData].some((text) => text.includes(secret)))).toEqual([]);
    expect(await succeed(AWS, 'tofu destroy -auto-approve -refresh=false')).toMatch(/Resources: \d\d destroyed/);
    expect(JSON.parse(read(AWS, 'terraform.tfstate')).resources).toEqual([]);
  });

  it('pass the Azure tests with a mock provider', async () => {
    cpSync(beside('cloud/azure.tftest.hcl'), sandbox.path(AZURE, 'azure.tftest.hcl'));
    expect(await succeed(AZURE, 'tofu init; tofu test')).toContain('5 passed, 0 failed');
  });
});
