/** @file Reads the credential in the lines that a registry's documentation tells its users to put into .npmrc. */
import { codes, HyperSyncError } from '@hypersync/base';

/** A setting of npm that concerns a registry's address or account. The groups are its prefix, key and value. */
const SETTING =
  /^(?:(\/\/\S+):|@[\w.-]+:)?(_authToken|_auth|_password|username|email|always-auth|registry)\s*=\s*(["']?)(.*)\3$/;
const BASE64 = /^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$/;

/**
 * Returns the credential as one `_auth=` or `_authToken=` line, or null if the lines are not from an .npmrc file.
 * Azure Artifacts repeats one login for two paths, so lines may repeat a credential on the same host.
 * @throws HS-1404 unless the lines hold exactly one credential, because any other belongs to another registry.
 */
export function credentialInNpmrc(lines: readonly string[], source: string): string | null {
  const settings = lines.filter((line) => !/^[;#]/.test(line)).map((line) => SETTING.exec(line));
  if (settings.every((setting) => setting === null)) return null;
  const refuse = (problem: string): HyperSyncError =>
    new HyperSyncError(codes.invalidSecretFile, `${source} looks like an .npmrc file, but ${problem}.`, {
      hint: 'Keep only the lines for this registry: _authToken, _auth, or username with _password.',
      details: { path: source },
    });
  const values = new Map<string, string>();
  const hosts = new Set<string | undefined>();
  for (const setting of settings) {
    if (setting === null) throw refuse('must contain only the lines for this registry');
    const [, prefix, key = '', , value = ''] = setting;
    const address = key === 'registry' ? value : prefix && `https:${prefix}`;
    if (address !== undefined) hosts.add(URL.parse(address)?.host);
    if (key === 'registry' || key === 'email' || key === 'always-auth') continue;
    if (values.getOrInsert(key, value) !== value) throw refuse(`has more than one ${key}`);
    if (value.includes('${')) throw refuse(`its ${key} names a variable, which is not expanded here`);
  }
  if (hosts.size > 1) throw refuse('names more than one registry');
  const { username, _password: password, ...tokens } = Object.fromEntries(values);
  const credentials = Object.entries(tokens);
  if (password !== undefined) {
    if (!username) throw refuse('has a _password without a username');
    if (decodeBase64(password) === '') throw refuse('its _password is not encoded in base64');
    const login = Buffer.concat([Buffer.from(`${username}:`), Buffer.from(password, 'base64')]);
    credentials.push(['_auth', login.toString('base64')]);
  }
  const [credential, another] = credentials;
  if (credential === undefined) throw refuse('has no token or password');
  if (another !== undefined) throw refuse('has more than one credential');
  // The value goes into an HTTP header.
  if (!/^[\x21-\x7e]+$/.test(credential[1])) throw refuse(`its ${credential[0]} is not printable ASCII without spaces`);
  return credential.join('=');
}

/** Decodes base64. Returns an empty string for any other text. */
export function decodeBase64(text: string): string {
  return BASE64.test(text) ? Buffer.from(text, 'base64').toString('utf8') : '';
}
