import { X509Certificate } from 'node:crypto';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ALL_VALUES } from '../../deployment/test/chart/values.ts';
import { blocksOf } from '../e2e/harness/manual.ts';
import { printedCommands } from '../harness/printed-commands.ts';
import { Application } from './application.ts';
import { checkDiscoveryFollowsPods } from './discovery.ts';
import { checkHandover, GitOps, unpackChart } from './gitops.ts';
import { Cluster } from './harness/cluster.ts';
import { IMAGE } from './harness/image.ts';
import { SLOW_RAFT, Workload } from './harness/workload.ts';
import { BACKUP_VALUES, Recovery } from './recovery.ts';
import { manual, Release } from './release.ts';
import { checkChartIsValid, checkKustomizeOverlay, checkRegistryChart } from './validation.ts';

const UPGRADE = 'helm upgrade hypersync deployment/helm --reuse-values';
const RELEASE_040 = '48e880eb5fe7';
const RELEASE_050 = '2f966221c59e';
const image = { repository: 'registry.example/hypersync', tag: IMAGE.split(':')[1] };
/** Far above an election on a busy machine, and below the time that it takes to bring a lost quorum back. */
const LONGEST_GAP_SECONDS = 25;

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start();
  return () => cluster.close();
});
beforeEach((context) => cluster.diagnoseOnFailure(context));

/** The releases mostly wait, so they run side by side. The steps of each depend on those before them. */
function scenario(title: string, steps: () => void): void {
  describe(title, { concurrent: true }, () => {
    let hasFailed = false;
    beforeEach(({ onTestFailed, skip }) => {
      skip(hasFailed);
      onTestFailed(() => void (hasFailed = true));
    });
    steps();
  });
}
const step = (title: string, body: () => Promise<void>) => it(title, { concurrent: false }, body);

scenario('a release that follows the manual', () => {
  let release: Release;
  let application: Application;
  let recovery: Recovery;
  let workload: Workload | undefined;
  afterAll(() => workload?.[Symbol.asyncDispose]());
  const ask = (options = '') =>
    `curl -so /dev/null -w '%{http_code}' --cacert ca.crt ${options} https://hypersync-0.hypersync-peers.store.svc.cluster.local:8443/v1/cluster`;

  step('installs with one command, and admits only its clients', async () => {
    release = await Release.prepare(cluster, 'store');
    application = await Application.prepare(cluster, 'store');
    const values = {
      ...application.values,
      config: { protocol: { config: SLOW_RAFT } },
      rollout: { minReadySeconds: 1 },
    };
    cluster.write('light.yaml', JSON.stringify(values));
    const installed = await release.run(manual('Install').replace('--wait ', '--values light.yaml --wait '));
    expect(installed).toMatch(/hypersync-client\.store\.svc\.cluster\.local.*raft/s);
    expect(await release.run(manual('Install', 1))).toContain('Every pod is current and ready.');
    expect(JSON.parse(await release.run(manual('Connect').replace('.default.', '.store.')))).toMatchObject({
      mayStillFail: 1,
    });
    expect(await release.run(`${ask()}; ${ask('--oauth2-bearer "$(cat token)"')}`)).toBe('401200');
    // The other pods were created when the first had installed, and were told its release.
    const created = (await release.pods('.metadata.creationTimestamp')).map(Date.parse);
    const [installedAt] = await release.pods('.status.initContainerStatuses[1].state.terminated.finishedAt');
    expect(Math.min(...created.slice(1))).toBeGreaterThanOrEqual(Date.parse(installedAt!));
    await release.inPod(0, 'propose color blue');
    const files = { ca: 'ca.crt', certificate: 'tls.crt', key: 'tls.key' };
    workload = await Workload.start(cluster, { addresses: ['hypersync-client.store.svc:7100'], ...files });
    await release.run('helm test hypersync');
  });

  step('upgrades and rolls back', async () => {
    const before = await release.releases();
    await cluster.publishRelease();
    await release.run(manual('Upgrade'));
    expect(await release.releases()).toEqual(before.map((number) => number + 1));
    await release.run(manual('Roll back'));
    expect(await release.releases()).toEqual(before);
  });

  step('stops a change that removes the mechanism at one pod, and then allows no eviction', async () => {
    const before = await release.pods();
    await expect(release.run('deployment/deploy.sh --helm hypersync --tier CORE --yes')).rejects.toThrow(
      /ended with 69.*HS-1652/s,
    );
    expect((await release.pods()).filter((uid) => before.includes(uid))).toHaveLength(2);
    expect(await release.run("kubectl get pdb hypersync -o 'jsonpath={.status.disruptionsAllowed}'")).toBe('0');
  });

  step('readmits that pod after a rollback, although it has lost its data', async () => {
    const readiness = await release.pods('.status.containerStatuses[0].ready');
    const ordinal = readiness.indexOf('false');
    await release.run(`
      kubectl delete pvc data-hypersync-${ordinal} --wait=false
      helm rollback hypersync --wait --wait-for-jobs`);
    const volume = 'jsonpath={.status.initContainerStatuses[0].state.terminated.message}';
    expect(await release.run(`kubectl get pod hypersync-${ordinal} --output '${volume}'`)).toMatch(/^blank /);
    expect(await release.inPod(ordinal, 'read color')).toBe('blue');
  });

  step('expands the volumes, and refuses a smaller size, a new name and a loss, all without a restart', async () => {
    const before = await release.pods();
    await release.run(manual('Enlarge the volumes'));
    const sizes = await release.run("kubectl get pvc --output 'jsonpath={.items[*].spec.resources.requests.storage}'");
    expect(sizes).toBe('20Gi 20Gi 20Gi 1Gi 1Gi 1Gi');
    await expect(release.run(`${UPGRADE} --set storage.data=9Gi`)).rejects.toThrow('cannot shrink');
    await expect(release.run(`${UPGRADE} --set fullnameOverride=other`)).rejects.toThrow('with an empty one');
    cluster.write('crdt.yaml', JSON.stringify({ mechanism: 'crdt', config: { protocol: { config: null } } }));
    await expect(release.run(`${UPGRADE} --values crdt.yaml --wait --wait-for-jobs`)).rejects.toThrow('Job Failed');
    expect(await release.message()).toMatch(/would lose: total order.*allowWeaker to crdt/);
    expect(await release.pods()).toEqual(before);
  });

  step("goes from Basic and raft to PRO and paxos while the guide's application writes", async () => {
    await application.start();
    recovery = new Recovery(cluster, release, 'store', 'store.yaml');
    await recovery.attachVolume();
    cluster.write('pro.jwt', await cluster.vendor.license('PRO'));
    cluster.write('backups.yaml', JSON.stringify(BACKUP_VALUES));
    await release.run(manual('Change the mechanism').replace('--wait ', '--values backups.yaml --wait '));
    expect(await release.inPod(0, 'migrate status')).toContain('runs paxos');
    await application.untilWrites();
    expect((await application.report()).longestGapSeconds).toBeLessThan(LONGEST_GAP_SECONDS);
  });

  step('scales to 1 and 3 with Helm, and to 2 with kubectl, without restarting a pod', async () => {
    const scale = (block: number, replicas: number) =>
      release.run(manual('Scale', block).replace(/replicas=\d/, `replicas=${replicas}`));
    const [first] = await release.pods();
    const releases = await release.releases();
    const save = (file: string) =>
      `kubectl get secret hypersync-members --template '{{ index .data "hypersync-1.node.${file}" | base64decode }}' >removed.${file}`;
    const asRemoved = ask('--cert removed.crt --key removed.key');
    expect(await release.run(`${save('crt')}; ${save('key')}; ${asRemoved}`)).toBe('200');
    await scale(1, 1);
    expect(await release.members()).toHaveLength(1);

    // One pod returns to a damaged installation. The other is blank, and must not install the channel's newer release.
    const installation = await cluster.claimFolder('installation-hypersync-1', 'store');
    await release.run(`find -L '${installation}/current/plugins/gossip' -name '*js' -exec truncate -s 100 {} +`);
    await release.run('kubectl delete pvc data-hypersync-2 installation-hypersync-2');
    await scale(0, 3);
    expect(await release.members()).toHaveLength(3);
    expect(await release.run(asRemoved)).toBe('401');
    expect(await release.releases()).toEqual(releases);
    expect(await release.run('kubectl logs hypersync-1 --container install')).toContain('damaged');

    const [, second] = await release.pods();
    await release.run('kubectl scale statefulset hypersync --replicas 2');
    await release.untilRolledOut();
    expect(await release.members()).toHaveLength(2);
    expect(await release.pods()).toEqual([first, second]);
  });

  step('has lost no write, and has served throughout', async () => {
    const { writes, longestGapSeconds, failures } = await workload!.finish();
    console.log(`${writes} writes, ${failures.length} failed calls, longest gap ${longestGapSeconds} s`);
    expect(longestGapSeconds).toBeLessThan(LONGEST_GAP_SECONDS);
  });

  const jobOfUpgrade = (flags: string) =>
    release.run(`${UPGRADE} ${flags} --dry-run=server | grep -o 'job/hypersync-rollout-[0-9a-f]*'`);

  step('starts a new Job for an upgrade that only undoes kubectl scale', async () => {
    const existing = await release.run("kubectl get jobs --output name | sed 's/.batch//'");
    expect(existing).toContain('job/hypersync-rollout-');
    expect(existing).not.toContain(await jobOfUpgrade('--force-conflicts'));
  });

  step('does not take the Job of an earlier attempt for that of an upgrade', async () => {
    const jobName = () => jobOfUpgrade('--set replicas=2,revision=9');
    const first = await jobName();
    // Pod Security refuses its pod.
    await release.run(`kubectl create ${first.replace('/', ' ')} --image none`);
    expect(await jobName()).not.toBe(first);
  });

  step('renews certificates and revokes a client in running nodes', async () => {
    const before = await release.pods();
    await release.run(`${UPGRADE} --set replicas=2,certificates.lifetime=1h,clients.admin=read`);
    await release.until(`[ "$(${ask('--cert tls.crt --key tls.key')})" = 401 ]`);
    const served = await release.run(
      'openssl s_client -connect hypersync-0.hypersync-peers.store.svc:8443 | openssl x509',
    );
    expect(new X509Certificate(served).validToDate.getTime()).toBeLessThanOrEqual(Date.now() + 3_600_000);
    expect(await release.pods()).toEqual(before);
  });

  step('waits without a quorum, refuses to shrink, and recovers from the survivor', async () => {
    await expect(release.run(manual('Recover a lost quorum'))).rejects.toThrow('has a quorum');
    await release.run(manual('Replace a volume'));
    await release.untilRolloutSays('no quorum to readmit');
    expect(await release.run("kubectl get jobs --output name | sed 's/.batch//'")).not.toContain(
      await jobOfUpgrade(''),
    );
    await expect(release.run(`${UPGRADE} --set replicas=1`)).rejects.toThrow('cannot shrink');
    const advice = await release.until(
      "{ kubectl exec hypersync-1 -- hypersync status 2>&1 || true; } | grep 'exec hypersync-0'",
    );
    await release.run(printedCommands(advice, 'recover from')[0]);
    await release.untilReady(1);
    expect(await release.inPod(1, 'read color')).toBe('blue');
  });

  step('keeps its pods when the StatefulSet is made anew', async () => {
    const before = await release.pods();
    await release.run(`
      kubectl delete statefulset hypersync --cascade=orphan
      ${UPGRADE} --set storage.data=30Gi --wait --wait-for-jobs`);
    expect(await release.pods()).toEqual(before);
  });

  step('comes back with the same values after two losses of its namespace, and so does the application', async () => {
    const token = () =>
      cluster.run("kubectl get secret --namespace shop hypersync-client-shop.store --output 'jsonpath={.data.token}'");
    const before = await token();
    await release.run('helm get values hypersync --output yaml >store.yaml');
    await recovery.saveSecrets();
    for (const loss of [1, 2]) {
      await application.untilWrites();
      const { key } = (await application.report()).writes.at(-1)!;
      const backup = await recovery.takeBackup();
      await recovery.loseNamespace();
      if (loss === 2) expect(await recovery.listWithoutCluster()).toContain(backup);
      // Another member's backup of the same cluster may be later.
      expect(await recovery.recover()).toContain(backup.split('/')[0]);
      expect(await release.inPod(1, `read ${key}`)).toContain('teapot');
    }
    await application.untilWrites();
    expect([await token(), (await application.report()).restarts]).toEqual([before, 0]);
    expect(await release.inPod(0, 'migrate status')).toContain('runs paxos');
    await release.run(`${manual('Uninstall')}${manual('Uninstall', 1)}kubectl delete namespace shop --wait=false`);
  });
});

scenario('a single member under Kustomize', () => {
  let release: Release;
  const values = {
    image,
    replicas: 1,
    endpointSlices: true,
    tier: 'Basic',
    licenseSecret: 'license',
    extraEnv: [{ name: 'HYPERSYNC_LICENSE_CHECK_SECONDS', value: '15' }],
    rollout: { allowDowntime: true },
    backups: { to: '/backups/shop' },
    extraVolumes: [{ name: 'backups', persistentVolumeClaim: { claimName: 'backups' } }],
    extraVolumeMounts: [{ name: 'backups', mountPath: '/backups' }],
  };
  const startApplying = async (changes: object = {}) => {
    cluster.write('mine.yaml', JSON.stringify({ ...values, ...changes }));
    await release.run(manual('Without a Helm release'));
  };
  const apply = async (changes: object = {}) => {
    await startApplying(changes);
    await release.untilRolledOut();
  };

  step('fails its Job with the reason if the first pod cannot start', async () => {
    release = await Release.prepare(cluster, 'ours');
    const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
    await cluster.create(
      [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: { name: 'backups' }, spec }],
      'ours',
    );
    await release.run(`
      kubectl label node sandbox topology.kubernetes.io/zone=a
      kubectl create secret generic license --from-file=license.jwt
      cp -r deployment/kustomize mine`);
    await startApplying({ mechanism: 'paxos' });
    // The overlay leaves the Job out, which Argo CD would apply.
    await release.run(`
      kubectl apply --filename mine/chart.yaml --selector app.kubernetes.io/name=hypersync-rollout
      kubectl wait job --all --for condition=Failed --timeout 10m`);
    const log = await release.run('kubectl logs --selector app.kubernetes.io/name=hypersync-rollout --tail 1');
    expect(log).toMatch(/^error: .*exits with 78.*"paxos"/);
  });

  step('founds no second cluster on a blank volume, but a new StatefulSet starts from the newest backup', async () => {
    await apply();
    await release.run('kubectl auth can-i watch endpointslices --as system:serviceaccount:ours:hypersync');
    await release.inPod(0, 'propose color blue');

    // The pod takes its first backup by itself.
    await release.until('kubectl exec hypersync-0 --container backups -- hypersync backups list | grep hypersync-0/1');
    await release.run('kubectl exec hypersync-0 --container backups -- hypersync backups run');
    await release.run('kubectl delete pvc data-hypersync-0 --wait=false; kubectl delete pod hypersync-0');
    await release.untilRolloutSays('no quorum to readmit');
    await release.run('kubectl delete --kustomize mine --cascade=foreground');
    await apply();
    expect(await release.inPod(0, 'read color')).toBe('blue');
  });

  step('refuses a damaged license, and takes a new one and its renewal without a restart', async () => {
    const before = [await release.pods(), await release.pods('.status.containerStatuses[*].restartCount')];
    const { workspace } = cluster.vendor;
    const give = (file: string) =>
      release.run(
        `kubectl create secret generic license --from-file=license.jwt=${file} --dry-run=client -o yaml | kubectl replace -f -`,
      );
    const untilUsed = (serial: string) =>
      release.until(`kubectl exec hypersync-0 -- hypersync license | grep ${serial}`);
    const token = await cluster.vendor.license('Basic', '--serial', 'given');
    cluster.write('damaged.jwt', token.slice(0, -20));
    await give('damaged.jwt');
    await release.untilRolloutSays('The license in the Secret license is refused');

    cluster.write('given.jwt', token);
    await give('given.jwt');
    await untilUsed('given');
    await release.untilRolloutSays('Every pod is current');
    await workspace.publish('license', 'renew', 'given', '--serial', 'renewed');
    await untilUsed('renewed');
    expect([await release.pods(), await release.pods('.status.containerStatuses[*].restartCount')]).toEqual(before);
  });

  step('replaces no pod for a bad image, rolls out a good one with a policy, and goes back', async () => {
    await release.inPod(0, 'propose color red');
    const before = await release.pods();
    await release.run(
      `kubectl kustomize mine | sed 's/hypersync:${image.tag}/hypersync:INVALID+/' | kubectl apply -f -`,
    );
    await release.untilRolloutSays('No pod is replaced');
    expect(await release.pods()).toEqual(before);

    await cluster.tagImage(`${image.repository}:next`);
    await release.run(`echo 'images: [{ name: ${image.repository}, newTag: next }]' >>mine/kustomization.yaml`);
    const [example] = blocksOf('packages/docs/operations/helm-chart.md', 'Node settings and policies', 'yaml');
    await apply(parse(example!));
    expect(await release.pods('.spec.containers[0].image')).toEqual([`${image.repository}:next`]);
    await expect(release.inPod(0, 'propose sealed/color blue')).rejects.toThrow('HS-2211');
    const ca = `<(kubectl get secret hypersync-client-admin --template '{{ index .data "ca.crt" | base64decode }}')`;
    expect(await release.until(`curl --fail --cacert ${ca} https://hypersync-client.ours.svc:2379/version`)).toContain(
      'etcdserver',
    );

    await release.run('cp deployment/kustomize/kustomization.yaml mine');
    await apply();
    await release.inPod(0, 'propose sealed/color blue');
    // Neither of the new pods has restored the backup again.
    expect(await release.inPod(0, 'read color')).toBe('red');
    // The Secret still holds the license that was renewed.
    expect(await release.inPod(0, 'license')).toContain('renewed');
    await release.run('kubectl delete namespace ours --wait=false');
  });
});

scenario('a release whose manifests a GitOps tool keeps applying', () => {
  let release: Release;
  let gitOps: GitOps;
  const first = { image, replicas: 4, rollout: { minReadySeconds: 1 } };
  // Nothing listens on that port of the pods, and the Secret does not exist yet.
  const backups = { to: 's3://backups/shop', endpoint: 'https://127.0.0.1:9', credentialsSecret: 'bucket' };
  const commit = (replicas: number) => gitOps.commit('deployment/helm', { ...first, backups, replicas });
  const epoch = async () => JSON.parse(await release.inPod(0, 'members --output json')).epoch;
  afterAll(() => gitOps?.stop());

  step('upgrades in place from the chart of 0.5.0', async () => {
    release = await Release.prepare(cluster, 'gitops');
    gitOps = new GitOps(cluster, release);
    await unpackChart(cluster, RELEASE_050, 'gitops-chart');
    await gitOps.commit('gitops-chart', { ...first, mechanism: 'simple-bft' });
    await release.untilRolloutSays('Every pod is current');
    await release.inPod(0, 'propose color blue');
    const [pods, before] = [await release.pods(), await epoch()];

    await commit(4);
    await release.untilRolledOut();
    expect((await release.pods()).filter((uid) => pods.includes(uid))).toEqual([]);
    expect([await epoch(), await release.inPod(3, 'read color')]).toEqual([before, 'blue']);
    await gitOps.checkInSync();
  });

  step('keeps its pods and stays in sync while the cluster cannot shrink', async () => {
    const [pods, generation] = [await release.pods(), await release.statefulSet('.metadata.generation')];
    await commit(3);
    await release.untilRolloutSays('keeps 4 pods instead of 3');
    expect(await gitOps.generationAfterTwoRounds()).toBe(generation);
    expect(await release.pods()).toEqual(pods);
    await gitOps.checkInSync();
  });

  step('grows and shrinks through the manifests, without restarting a pod', async () => {
    const pods = await release.pods();
    for (const replicas of [5, 4]) {
      await commit(replicas);
      await release.untilRolledOut();
      expect(await release.members()).toHaveLength(replicas);
      const generation = await release.statefulSet('.metadata.generation');
      expect(await gitOps.generationAfterTwoRounds()).toBe(generation);
    }
    expect(await release.pods()).toEqual(pods);
  });

  step('restarts one member at a time when the StatefulSet is made anew', async () => {
    const [[oldest], uid] = [await release.pods(), await release.statefulSet('.metadata.uid')];
    await release.run('kubectl delete statefulset hypersync --cascade=orphan --wait=false');
    await release.until(
      `kubectl get configmap hypersync-cluster --output 'jsonpath={.data.observed}' | grep -v ${uid}`,
    );
    await release.untilRolledOut();
    expect((await release.pods())[0]).toBe(oldest);
    const created = await release.pods('.metadata.creationTimestamp');
    const started = await release.pods('.status.containerStatuses[?(@.name=="node")].state.running.startedAt');
    const times = [1, 2, 3].flatMap((ordinal) => [created[ordinal]!, started[ordinal]!]);
    expect(times).toEqual(times.toSorted());
  });

  step('has kept every member in service while its backups failed, and reports the failure', async () => {
    await release.until('{ kubectl exec hypersync-0 -- hypersync status 2>&1 || true; } | grep HS-1820');
    await release.run(
      'kubectl create secret generic bucket --from-literal AWS_ACCESS_KEY_ID=a --from-literal AWS_SECRET_ACCESS_KEY=b',
    );
    await release.until(
      '{ kubectl exec hypersync-0 -c backups -- hypersync backups run 2>&1 || true; } | grep HS-1821',
    );
    expect(new Set(await release.pods('.status.containerStatuses[*].restartCount'))).toEqual(new Set(['0']));
    await release.untilReady(0, 1, 2, 3);
    await gitOps.stop();
    await release.run('kubectl delete namespace gitops --wait=false');
  });
});

scenario('a release of an earlier chart', () => {
  /** It installs one member with the Secret of the manual. */
  async function installFrom(commit: string, options: string): Promise<Release> {
    const release = await Release.prepare(cluster, `from-${commit}`);
    await unpackChart(cluster, commit);
    const [identities] = blocksOf('packages/docs/operations/helm-chart.md', 'Your own identities');
    await release.run(`
      kubectl create secret generic license --from-file=license.jwt
      (cd "$(mktemp -d)"; ${identities!.replace(' hypersync-1 hypersync-2', '')})
      helm install hypersync ./${commit} ${options} --set replicas=1,tier=Basic,licenseSecret=license \\
        --set image.repository=${image.repository},image.tag=${image.tag}`);
    await release.untilReady(0);
    await release.inPod(0, 'propose color blue');
    return release;
  }

  async function upgrade(release: Release): Promise<void> {
    const before = await release.pods();
    await release.run(`${UPGRADE} --set rollout.allowDowntime=true --wait --wait-for-jobs`);
    expect(await release.pods()).not.toEqual(before);
    expect(await release.inPod(0, 'read color')).toBe('blue');
  }

  // Helm 3 patches on the client.
  step('keeps declaring the replicas that 0.4.0 stored, and runs without the rollout pod', async () => {
    const release = await installFrom(RELEASE_040, '--server-side=false --set rollout.allowDowntime=true');
    await upgrade(release);
    expect(await release.run('helm get manifest hypersync')).toMatch(/serviceName: hypersync-peers\n +replicas: 1/);
    cluster.write('scripts-only.yaml', 'rollout: { job: false }');
    await release.run('deployment/deploy.sh --helm hypersync --tier Basic --values scripts-only.yaml');
    expect(await release.pods('.spec.automountServiceAccountToken')).toEqual(['false']);
    expect(await release.inPod(0, 'read color')).toBe('blue');
    await release.run('helm uninstall hypersync');
  });
});

it.concurrent('the API server accepts both charts with every part switched on', async () => {
  await checkChartIsValid(cluster, 'deployment/helm', ALL_VALUES);
  await checkKustomizeOverlay(cluster);
  await checkRegistryChart(cluster);
});

it.concurrent('the manifests of 0.4.0 hand their replicas over to the rollout', async () => {
  await unpackChart(cluster, RELEASE_040, 'handover-chart');
  await checkHandover(await Release.prepare(cluster, 'handover'), 'handover-chart');
});

it('discovers peers through EndpointSlices', () => checkDiscoveryFollowsPods(cluster));
