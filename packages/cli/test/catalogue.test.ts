import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ERRORS } from '@hypersync/base';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hostWith } from '../../runtime/api/test/running.ts';
import { program } from './program.ts';

describe('choosing a mechanism needs no installation', () => {
  it('recommend names a mechanism, its tier and reasons, and why the others do not fit', async () => {
    const { code, out } = await program(null, 'recommend', '--faults', 'byzantine', '--nodes', '4', '--tier', 'core');
    expect(code).toBe(0);
    expect(out).toMatch(/^simple-bft \(tier CORE and above\)\n {2}provides total order\n/);
    expect(out).toMatch(/ {2}raft +does not tolerate Byzantine faults; needs the Basic tier\n/);
  });

  it('recommend says which features a mechanism lacks, and which timeouts it needs', async () => {
    const linearizable = ['recommend', '--consistency', 'linearizable'];
    expect((await program(null, ...linearizable)).out).toMatch(/^quorum .*\n.*\n {2}offers no watches, .*locks/);
    const { out } = await program(null, ...linearizable, '--needs', 'locks,leases', '--latency', '150ms');
    expect(out).toMatch(/^raft .*\n.*\n.*\{ electionTimeoutMs: 2000, heartbeatIntervalMs: 200 \}\n/);
    expect(out).toMatch(/ {2}quorum +offers no leases or locks\n/);
  });

  it('recommend reports that no mechanism fits', async () => {
    const { out } = await program(null, 'recommend', '--nodes', '2', '--failures', '1');
    expect(out).toMatch(/^No mechanism meets all of these requirements/);
  });

  it('recommend says what the nearest choice in the tier lacks', async () => {
    const { out } = await program(null, 'recommend', '--tier', 'core');
    expect(out).toContain('The nearest choice in the CORE tier is simple-bft, but it:\n  needs at least 4 nodes\n');
  });

  it("compare and info show the operations, and the limits with the tier's defaults", async () => {
    const { out } = await program(null, 'compare', 'crdt', 'raft');
    expect(out).toMatch(
      /largest key +240 bytes +4 KiB\n.*\nlargest state +16 MiB +2 GiB\noperations +get[^]*counter\.add/,
    );
    expect((await program(null, 'info', 'crdt', '--tier', 'pro')).out).toMatch(
      /largest state +64 MiB\n[^]*counter\.add/,
    );
    expect(JSON.parse((await program(null, 'info', 'quorum', '--output', 'json')).out)).toMatchObject({
      operations: ['get', 'put', 'delete', 'list'],
      limits: { keyBytes: 240, valueBytes: 2 ** 20, stateBytes: 2 ** 28, keys: 2 ** 20 },
    });
  });

  it.each([
    [['compare', 'raft'], 64, /At least two different mechanisms/],
    [['compare', 'raft', 'rafft'], 64, /There is no mechanism "rafft"/],
    [['info', 'pbft', '--tier', 'core'], 64, /CORE has no mechanism "pbft"/],
    [['tier-info', 'platinum'], 64, /QM Imperium/],
    [['recommend', '--nodes', 'many'], 64, /--nodes must be an integer .* not "many"/],
    [['recommend', '--needs', 'locks,queues'], 64, /"queues" is not a known need[^]*state-machine/],
    [['validate', 'raft'], 64, /"raft" is a mechanism[^]*hypersync info raft/],
    [['explain', 'HS-0001'], 64, /error code "HS-0001" does not exist/],
    [['completion', 'csh'], 64, /bash, zsh or fish/],
  ])('%j: exit %i', async (argv, exit, message) => {
    const { code, err } = await program(null, ...argv);
    expect(code).toBe(exit);
    expect(err).toMatch(message);
  });

  it('explain finds a code however it is written', async () => {
    for (const code of ['HS-1301', 'hs1301', '1301'])
      expect((await program(null, 'explain', code)).out).toMatch(/^HS-1301: /);
  });

  it('explain advises giving up a data directory only if the other members are a quorum', async () => {
    const codes = Object.keys(ERRORS).filter((code) => code.startsWith('HS-20'));
    const pages = await Promise.all(codes.map(async (code) => (await program(null, 'explain', code)).out));
    const emptied = pages.filter((text) => /empty|data directory away/.test(text));
    expect(emptied).toContainEqual(expect.stringMatching(/^HS-2050: /));
    expect(emptied.filter((text) => !text.includes('the other members are a quorum'))).toEqual([]);
  });

  it('explain says what to do for each reason of a rejection', async () => {
    const { out } = await program(null, 'explain', 'HS-2018');
    // The rejection reasons of the plugin interface that a retry cannot fix.
    for (const reason of ['too-large', 'unsupported', 'invalid']) expect(out).toContain(`For ${reason}, `);
  });

  it.each(['bash', 'zsh'])('completion for %s completes commands, flags and mechanisms', async (shell) => {
    const { out } = await program(null, 'completion', shell);
    const complete = (...words: readonly string[]): string[] => {
      const ask = `COMP_WORDS=(${words.join(' ')}); COMP_CWORD=${words.length - 1}; _hypersync; echo "\${COMPREPLY[@]}"`;
      const script = out.replace(/^autoload.*\n/, '');
      return execFileSync('bash', ['-c', `${script}\n${ask}`], { encoding: 'utf8' })
        .trim()
        .split(' ');
    };
    expect(complete('hypersync', 'reco')).toEqual(['recommend', 'recover']);
    expect(complete('hypersync', 'info', 'raf')).toEqual(['raft']);
    expect(complete('hypersync', 'recommend', '--fa')).toEqual(['--faults', '--failures']);
  });
});

describe('validate', () => {
  let folder = '';
  beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'hypersync validate '))));
  afterAll(() => rmSync(folder, { recursive: true }));

  function file(protocol: string, others = ['b', 'c']): string {
    const path = join(folder, 'node.yaml');
    const peers = `[${others.map((name) => `{ address: "${name}:1" }`).join()}]`;
    const security = '{ tls_enabled: false }';
    const address = '"127.0.0.1:7000"';
    writeFileSync(
      path,
      `consensus:\n  node_id: a\n  bind_address: ${address}\n  peers: ${peers}\n  security: ${security}\n  protocol: ${protocol}\n`,
    );
    return path;
  }

  it('names the node and its cluster, even from a checkout', async () => {
    const { code, out } = await program(null, 'validate', file('{ type: raft }'));
    expect(code).toBe(0);
    expect(out).toMatch(/is valid: node "a" is one of 3 members, with raft\. The plugin did not check its settings/);
  });

  it('has the plugin check the configuration if it is installed', async () => {
    const host = hostWith('raft');
    const fine = await program(
      host,
      'validate',
      file('{ type: raft, config: { maxPending: 10 } }'),
      '--output',
      'json',
    );
    expect(JSON.parse(fine.out)).toMatchObject({ askedPlugin: true, members: 3 });
    const { code, err } = await program(host, 'validate', file('{ type: raft, config: { maxPending: -1 } }'));
    expect([code, err]).toEqual([78, expect.stringMatching(/HS-2015[^]*raft rejects protocol\.config\.maxPending/)]);
  });

  it('reports missing keys for a signing mechanism', async () => {
    const keyless = file('{ type: simple-bft }', ['b', 'c', 'd']);
    const { code, err } = await program(hostWith('simple-bft'), 'validate', keyless);
    expect([code, err]).toEqual([78, expect.stringMatching(/HS-2056[^]*have no public key: a, b, c, d/)]);
  });

  it('refuses members that share a key', async () => {
    const path = file('{ type: simple-bft }', ['b', 'c', 'd']);
    const key = (name: string) => `"${name}:1", public_key: "${(name === 'd' ? 'd' : 'b').repeat(64)}"`;
    const pem = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' });
    writeFileSync(join(folder, 'signing.key'), pem, { mode: 0o600 });
    const keyed = readFileSync(path, 'utf8').replace(/"([b-d]):1"/g, (_, name: string) => key(name));
    writeFileSync(path, keyed.replace('tls_enabled: false', '$&, signing_key_file: signing.key'));
    const { code, err } = await program(hostWith('simple-bft'), 'validate', path);
    expect([code, err]).toEqual([78, expect.stringContaining('members b and c have the same public key')]);
  });

  it('reports the line and column of an error', async () => {
    const { code, err } = await program(null, 'validate', file('{ tpye: raft }'));
    expect([code, err]).toEqual([78, expect.stringMatching(/node\.yaml:6:15: .*did you mean "type"\?/)]);
  });
});
