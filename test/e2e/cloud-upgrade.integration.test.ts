import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { writeDeploymentFiles } from '../../packages/delivery/publisher/src/installer/deployment-files.ts';
import { CAN_ISOLATE, Sandbox } from './cloud/sandbox.ts';
import { blocksOf } from './harness/manual.ts';

const MODULE = 'deployment/cloud/placeholder';

/** Has the outputs of the real modules. Creating an instance records its revision in a file and in a log. */
const PLACEHOLDER = `
variable "tier" {}
variable "revision" {}
variable "allow_loss" { default = false }
variable "members" { default = ["n1", "n2", "n3"] }
resource "terraform_data" "node" {
  for_each = toset(var.members)
  input    = tostring(var.revision)
  lifecycle { ignore_changes = all }
  provisioner "local-exec" { command = "echo \${each.key}@\${var.revision} | tee \${each.key} >>log" }
}
output "ca_certificate" { value = "" }
output "members" {
  value = { for id, node in terraform_data.node : id => {
    resource = "terraform_data.node[\\"\${id}\\"]", api = id, is_current = node.input == tostring(var.revision)
  } }
}
`;

/** A member is ready unless it runs revision 13 or is named in DOWN. */
const CURL = `#!/bin/sh
for url; do node=\${url%/readyz}; done
[ "$node" != "\${DOWN:-}" ] && ! grep -q @13 "$node"
`;

describe('the deployment scripts with --cloud', () => {
  let sandbox: Sandbox;

  /** Returns the exit code, the messages and the instances that were created, in order. */
  async function drive(script: string): Promise<{ code: number | null; stderr: string; created: string }> {
    const log = sandbox.path(MODULE, 'log');
    writeFileSync(log, '');
    const env = { HYPERSYNC_READY_TIMEOUT: '0' };
    const { code, stderr } = await sandbox.run(MODULE, `PATH=$PWD/bin:$PATH\n${script}`, env);
    return { code, stderr, created: readFileSync(log, 'utf8').trim().replaceAll('\n', ' ') };
  }
  const deploy = '../../deploy.sh --cloud . --tier Basic';

  beforeEach(({ skip }) => skip(!CAN_ISOLATE, 'network and mount namespaces need root'));
  beforeAll(async () => {
    if (!CAN_ISOLATE) return;
    sandbox = await Sandbox.create();
    writeDeploymentFiles(new URL('../..', import.meta.url).pathname, sandbox.folder);
    mkdirSync(sandbox.path(MODULE, 'bin'), { recursive: true });
    writeFileSync(sandbox.path(MODULE, 'main.tf'), PLACEHOLDER);
    writeFileSync(sandbox.path(MODULE, 'bin/curl'), CURL, { mode: 0o755 });
    const { code, stderr } = await drive(deploy);
    expect(code, stderr).toBe(0);
  });
  afterAll(() => sandbox?.close());

  it('upgrade and roll back one member at a time', async () => {
    const [commands] = blocksOf('deployment/cloud/README.md', 'Upgrade and roll back');
    expect(await drive(commands!)).toMatchObject({ code: 0, created: 'n1@2 n2@2 n3@2 n1@1 n2@1 n3@1' });
  });

  it('change nothing in a dry run', async () => {
    const stderr = expect.stringContaining('would replace the instance of n3');
    expect(await drive(`${deploy} --revision 5 --dry-run`)).toEqual({ code: 0, stderr, created: '' });
    expect(await drive('../../validate.sh --cloud .')).toMatchObject({ code: 0 });
  });

  it('stop at the first member that does not become ready, and roll back only that one', async () => {
    expect(await drive(`${deploy} --revision 13`)).toMatchObject({ code: 69, created: 'n1@13' });
    expect(await drive('../../validate.sh --cloud .')).toMatchObject({ code: 78 });
    expect(await drive('../../rollback.sh --cloud .')).toMatchObject({ code: 0, created: 'n1@1' });
  });

  it('replace no ready member while another is down', async () => {
    expect(await drive(`DOWN=n2 ${deploy} --revision 3`)).toMatchObject({ code: 69, created: 'n2@3' });
    const stderr = expect.stringContaining('member n2 is not ready, so n1 was not replaced');
    expect(await drive(`DOWN=n2 ${deploy}`)).toEqual({ code: 69, stderr, created: '' });
  });

  it('refuse a plan that destroys a member', async () => {
    writeFileSync(sandbox.path(MODULE, 'terraform.tfvars'), 'members = ["n1", "n2"]\n');
    const stderr = expect.stringContaining('would destroy terraform_data.node["n3"]');
    expect(await drive(deploy)).toEqual({ code: 78, stderr, created: '' });
    rmSync(sandbox.path(MODULE, 'terraform.tfvars'));
  });
});
