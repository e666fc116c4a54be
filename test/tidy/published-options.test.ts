import { expect, it } from 'vitest';
import { withProject } from '../compat/surface/compiler.ts';
import { optionsParameters, publishedEntryPoints, type OptionsParameter } from './published-options.ts';
import { filesBelow, read } from './source-files.ts';

const ADVICE = 'Call checkOptions or assertOptions of @hypersync/base/options, or add an exemption with its reason';

/** Each pattern is matched against the function's path, a space, and the type of the parameter. */
const EXEMPTIONS: readonly (readonly [pattern: RegExp, reason: string])[] = [
  [/ Keys$/, 'rangeOf checks the fields of each form of a range.'],
  [/^connect ConnectOptions|^Client ConnectOptions/, 'checkConnectOptions checks them.'],
  [/^Client\(\)\.watch ResumePosition/, 'DecisionCursor checks the position.'],
  [/^Client\(\)\.admin MigrationRequest/, 'The node checks the body, which depends on the command.'],
  [
    /\.personalData\.|^openPersonalData\(\)\.(data\.|perform)/,
    'checkPersonalFields refuses unknown fields with HS-2661.',
  ],
  [/^HyperSyncError /, 'A constructor of an error must not throw another one.'],
  [/ StateMachine$| MechanismPlugin</, "It is the user's own implementation, which may have further members."],
  [
    / Pick<|^parseJson |^readSignedBatch |^ForgeClient\(\)\.leader /,
    'It reads a few fields of a larger record, which the caller passes whole.',
  ],
  [/^startCluster\(\)\.propose Proposal/, 'Node.propose checks the proposal.'],
  [/^settingProblems MixedSettings/, 'It is a table of ranges whose three parts are all required.'],
  [/^KeyedCluster ClusterOptions/, 'The constructor of Cluster checks them.'],
  [/\.deploy DeployPatch/, 'parseDeployRequest refuses unknown fields.'],
  [/^openGateway\(\)\.(register|find) /, 'checkSpec and checkQuery check them.'],
  [
    / (Decision|Outcome|Input|Descriptor)<| (Input|Request|MechanismInit|StateRequest|Row|NodeEvent|Epoch|SavedState|Heartbeat|ConsensusReport|MemberChange|ResumePosition|ProvenFault)$| \{ readonly t: /,
    'It is a record that the runtime or a peer has made. A newer release may add fields to it.',
  ],
];

const SOURCES = filesBelow('packages', (path) => /\/src\/.*\.ts$/.test(path)).map(read);

/** Whether a call of a check has this parameter among its arguments. */
function checks(source: string, parameter: string): boolean {
  return new RegExp(`\\b(check|checkCall|assert)Options\\(\\s*[^,]+,\\s*${parameter}\\b`).test(source);
}

/** A method of an interface has no body, so one of the sources must check the options under the method's name. */
function isChecked({ path, name, declaration: { body } }: OptionsParameter): boolean {
  if (body !== undefined) return checks(body.getSourceFile().text.slice(body.pos, body.end), name);
  const call = new RegExp(`(check|checkCall|assert)Options\\(\\s*'[\\w.]*\\b${path.split('.').at(-1)}',\\s*${name}\\b`);
  return SOURCES.some((source) => call.test(source));
}

it('every published function checks its options, or has an exemption', () => {
  const entryPoints = publishedEntryPoints();
  const unchecked = withProject(entryPoints, (project) => {
    const all = optionsParameters(project, entryPoints);
    expect(all.map(({ path }) => path)).toEqual(
      expect.arrayContaining(['serveNode', 'Client().kv.put', 'LightClient']),
    );
    return all.filter((one) => !isChecked(one)).map(({ path, typeName }) => `${path} ${typeName}`);
  });
  expect(
    unchecked.filter((one) => !EXEMPTIONS.some(([pattern]) => pattern.test(one))),
    ADVICE,
  ).toEqual([]);
  expect(
    EXEMPTIONS.filter(([pattern]) => !unchecked.some((one) => pattern.test(one))),
    'These exemptions are not needed',
  ).toEqual([]);
});
