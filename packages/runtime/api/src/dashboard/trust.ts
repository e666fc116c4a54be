import { command, facts, quiet, section, table } from '@hypersync/web/components';
import { day, figure, plural } from '@hypersync/web/format';
import { h, type ComponentChild } from 'preact';
import type { FeedState } from './feed.ts';

/** Page with every plugin that this node can run and the keys that signed it. */
export function trust({ installation }: FeedState): ComponentChild {
  if (installation === null) return quiet('The installation details have not loaded yet.');
  const { plugins, generation, release, issued, runtime, audit } = installation;
  const keys = [...new Set(plugins.flatMap((plugin) => plugin.keys.concat(plugin.additionalEvidence?.mlDsaKey ?? [])))];
  const rows = plugins.map(({ mechanism, version, keys: signers, provenance, sha512 }) => [
    mechanism,
    version,
    h(
      'span',
      { class: 'keys' },
      signers.map((key) => h('code', { title: key }, short(key))),
    ),
    provenance === null ? 'not required' : h('span', { title: provenance.source }, provenance.builder),
    h('code', { title: sha512 }, short(sha512)),
  ]);
  return [
    h(
      'p',
      { class: 'lead' },
      `${plural(keys.length, 'key', 'keys')} signed ${plural(plugins.length, 'plugin', 'plugins')}. `.replace(
        /^./,
        (letter) => letter.toUpperCase(),
      ),
      'Each plugin was verified before it was loaded.',
    ),
    table('Verified plugins', ['Mechanism', 'Version', 'Signed by', 'Built by', 'SHA-512'], rows),
    evidenceSection(plugins),
    section(
      'Installation',
      facts([
        ['Generation', figure(generation)],
        ['Signed release', `${release}, issued ${day(issued)}`],
        ['Runtime', runtime],
        ['Audit log', audit === null ? 'disabled' : `${figure(audit.number)} entries, last hash ${short(audit.hash)}`],
      ]),
      h('p', {}, 'To verify the installation again, including all signatures, run:'),
      command('hyper-install verify --output json'),
      audit === null ? null : command('hypersync audit verify'),
    ),
  ];
}

/** Lists the algorithms and witnesses of each plugin. An installation without an evidence policy has none. */
function evidenceSection(plugins: NonNullable<FeedState['installation']>['plugins']): ComponentChild {
  const rows = plugins.flatMap(({ mechanism, keys, additionalEvidence }) => {
    if (!additionalEvidence) return [];
    const { algorithm, hsm, mlDsaKey, timestamps, logEntries, identity } = additionalEvidence;
    const signatures = [`${algorithm}, key ${keys.join(', ')}${hsm ? ' (HSM)' : ''}`];
    if (mlDsaKey !== null) signatures.push(`ml-dsa-87, key ${mlDsaKey}`);
    const cells = [
      signatures,
      timestamps.map(({ time, authority }) => `${time}, certificate ${authority}`),
      logEntries.map(({ index, log }) => `${index} in ${log}`),
      identity === null ? [] : [`${identity.identity}, issued by ${identity.issuer}`],
    ];
    return [[mechanism, ...cells.map(lines)]];
  });
  if (rows.length === 0) return null;
  return section(
    'Evidence',
    table('Evidence of each plugin', ['Mechanism', 'Signatures', 'Timestamp', 'Log entry', 'Identity'], rows),
    plugins.some((plugin) => plugin.additionalEvidence?.hsm)
      ? quiet('“HSM” is the vendor’s signed statement. A host cannot verify where a key is held.')
      : null,
  );
}

const lines = (texts: readonly string[]): ComponentChild =>
  texts.length === 0 ? 'not required' : texts.map((text) => h('div', {}, text));

const short = (text: string): string => (text.length > 16 ? `${text.slice(0, 12)}…` : text);
