// @module-tag slow
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { codes, HyperSyncError, toUtf8 } from '@hypersync/base';
import { AbiWriter, encodeInit, type MechanismInit } from '@hypersync/interface';
import { effectiveConfig, loadCatalog } from '@hypersync/manifest';
import { checkPlugin, checkUpgrade, DEFAULT_LIMITS, PluginWorker, stackOf } from '@hypersync/sandbox';
import { bundle, runtimeParts } from './bundle.ts';
import { toyPlugin, type Toy } from './toy-plugin.ts';

const catalog = loadCatalog();
const ended = new HyperSyncError(codes.clusterStopped, 'The test has ended.');
const worker = new PluginWorker(await runtimeParts(), DEFAULT_LIMITS);
afterAll(() => worker.terminate(ended));

const moduleOf = async (id: string): Promise<Uint8Array> =>
  toUtf8(await bundle(`packages/mechanisms/${id}/src/index.ts`));
const check = (toy: Toy): Promise<void> =>
  checkPlugin(worker, { name: 'toy', module: toUtf8(toyPlugin(toy)), config: {} });

describe('the check of one build', () => {
  it('passes a correct plugin', () => check({}));

  it('reports an exception with its member, its input and its place', async () => {
    const toy = { receive: 'Buffer.from(input.bytes);' };
    const error = (await check(toy).catch((thrown: unknown) => thrown)) as HyperSyncError;
    expect(error.code).toBe('HS-2099');
    expect(error.message).toMatch(
      /member "n\d" .* a message from "n1".* "Buffer is not defined" at plugin\.mjs:\d+:\d+/,
    );
    const { line, column } = stackOf(error)[0]!;
    const lines = toyPlugin(toy).split('\n');
    expect(lines[line - 1]!.slice(column - 1)).toMatch(/^Buffer/);
  });

  it.each<[string, Toy, RegExp]>([
    ['ignores its peers', { receive: 'continue;' }, /in a new cluster, .* did not return a value/],
    ['ignores its storage', { restore: 'image = new Map();' }, /after a restart of all members, .* did not return/],
    ['never answers', { propose: 'continue;' }, /never answered the operation "put"/],
    ['throws in describeMessage', { describe: 'if (bytes.length > 3) null.x;' }, /describeMessage of the plugin threw/],
    ['lacks its heritage', { capabilities: { snapshot: 'state' } }, /has no heritage/],
    ['declares requests that it ignores', { capabilities: { exports: true } }, /never answered the request "scan"/],
    [
      'fails in its second format',
      { descriptor: { formats: { min: 1, max: 2 } }, propose: 'if (init.format === 2) null.x;' },
      /at format 2/,
    ],
  ])('fails a plugin that %s', async (_, toy, finding) => {
    await expect(check(toy)).rejects.toThrow(finding);
  });

  it('fails a log whose members deliver different values', async () => {
    const raft = await bundle('packages/mechanisms/raft/src/index.ts');
    const source = raft.replace(/export \{[^}]*?(\w+) as default[^}]*\};/, 'const raft = $1;');
    const module = toUtf8(`${source}
      export default { ...raft, create(init, image) {
        const node = raft.create(init, image), step = node.step.bind(node);
        node.step = (now, inputs) => {
          const effects = step(now, inputs);
          if (init.self !== 'n2') return effects;
          return { ...effects, deliver: effects.deliver.map((one) => ({ ...one, value: one.value.subarray(1) })) };
        };
        return node;
      } };`);
    await expect(checkPlugin(worker, { name: 'raft', module, config: {} })).rejects.toThrow(/disagree: member "n2"/);
  });
});

describe('the check of an upgrade', () => {
  const SECOND_FORMAT = { formats: { min: 1, max: 2 } };
  const upgrade = (next: Toy, previous: Toy = {}, config = {}): Promise<HyperSyncError | null> =>
    checkUpgrade(() => worker, {
      name: 'toy',
      module: toUtf8(toyPlugin(next)),
      previous: { module: toUtf8(toyPlugin(previous)), config },
    });
  const NEW_MESSAGE = 'effects.send.push({ to: "all", lane: "control", bytes: Uint8Array.of(2) });';
  const describe = 'if (bytes[0] === 2) return "greeting";';

  it('passes a build that sends its new message only in the new format', async () => {
    const propose = `if (init.format === 2) ${NEW_MESSAGE}`;
    expect(await upgrade({ descriptor: SECOND_FORMAT, describe, propose })).toBeNull();
  });

  it.each<[string, Toy, RegExp]>([
    [
      'sends a new message in the old format',
      { descriptor: SECOND_FORMAT, describe, propose: NEW_MESSAGE },
      /sent the message "greeting", which the previous build cannot decode/,
    ],
    [
      'writes a new record in the old format',
      {
        restore: 'image = new Map([...image].filter(([key]) => key !== "new"));',
        propose:
          'effects.persist.push({ token: ++token, sync: false, writes: [{ op: "put", key: "new", value: Uint8Array.of(9) }] });',
      },
      /in the rollback of "n1", member "n1" of the previous build was created .* threw/,
    ],
    ['sends a new message that it does not describe', { propose: NEW_MESSAGE }, /previous build cannot decode/],
    ['has no format in common', { descriptor: { formats: { min: 2, max: 2 } } }, /no format in common/],
    [
      'fails in its newest format',
      {
        descriptor: SECOND_FORMAT,
        capabilities: { continues: { fixedSettings: [] } },
        restore: 'if (init.format === 2) null.x;',
      },
      /in a continued epoch at format 2/,
    ],
  ])('fails a build that %s', async (_, toy, finding) => {
    await expect(upgrade(toy)).rejects.toThrow(finding);
  });

  it('requires a renamed setting to be listed', async () => {
    const [previous, next] = [{ settings: ['old'] }, { settings: ['new'] }];
    await expect(upgrade(next, previous, { old: 1 })).rejects.toThrow(/previous setting "old".*formerSettings/);
    expect(await upgrade({ ...next, descriptor: { formerSettings: { old: 'new' } } }, previous, { old: 1 })).toBeNull();
  });

  it('fails a build that gives up a format or a former name that clusters can still have', async () => {
    await expect(upgrade({}, { descriptor: SECOND_FORMAT })).rejects.toThrow('lacks format 2');
    await expect(upgrade({}, { descriptor: { formerSettings: { old: null } } })).rejects.toThrow('must map it to null');
    const renamed = (formerSettings: object) => ({ descriptor: { formerSettings } });
    await expect(upgrade(renamed({ a: null }), renamed({ a: 'b' }))).rejects.toThrow('must map it to "b"');
    expect(await upgrade(renamed({ a: 'c', b: 'c' }), renamed({ a: 'b' }))).toBeNull();
  });

  it('passes builds that describe none of their messages', async () => {
    const vague = { describe: 'return "unknown";' };
    expect(await upgrade(vague, vague)).toBeNull();
  });

  it('lets a build replace a broken one, if it accepts its settings', async () => {
    const broken = { receive: 'Buffer.from(input.bytes);', settings: ['old'] };
    expect((await upgrade({}, broken))?.message).toMatch(/Buffer is not defined/);
    await expect(upgrade({}, broken, { old: 1 })).rejects.toThrow(/previous setting "old"/);
  });
});

describe('the check for an epoch', () => {
  function requestFor(id: string, settings: MechanismInit['config'] = {}): Uint8Array {
    const members = ['a', 'b', 'c', 'd', 'e'].map((member) => ({ id: member, weight: 1 }));
    const config = { ...effectiveConfig(catalog, 'qm-venture', id), ...settings };
    const init = { self: 'a', members, epoch: 2, seed: 1, now: 0, config, applied: 0, featureVersion: 5 };
    const request = new AbiWriter(64 * 1024);
    encodeInit(request, init, new Map());
    return request.written();
  }

  it('leaves a sandbox that can create its mechanism', async () => {
    const realm = await worker.open('raft', await moduleOf('raft'));
    expect(await realm.call('rehearse', requestFor('raft'))).toHaveLength(0);
    expect(await realm.call('create', requestFor('raft'))).not.toHaveLength(0);
  });

  it('does not blame a plugin for settings that leave no room for its writes', async () => {
    const realm = await worker.open('quorum', await moduleOf('quorum'));
    expect(await realm.call('rehearse', requestFor('quorum', { maxKeys: 2 }))).toHaveLength(0);
  });

  it('does not pass a build that rejects every write as too large', async () => {
    const propose = "answer(input, { kind: 'rejected', reason: 'too-large', retryable: false, hint: null }); continue;";
    const module = new TextEncoder().encode(toyPlugin({ propose }));
    await expect(checkPlugin(worker, { name: 'toy', module, config: {} })).rejects.toThrow('rejects small writes');
  });

  it('takes hundreds of steps, and so is not held to the time limit of one', async () => {
    const hasty = new PluginWorker(await runtimeParts(), { ...DEFAULT_LIMITS, stepTimeoutMs: 1 });
    onTestFinished(() => hasty.terminate(ended));
    const realm = await hasty.open('raft', await moduleOf('raft'));
    expect(await realm.call('rehearse', requestFor('raft'))).toHaveLength(0);
  });
});
