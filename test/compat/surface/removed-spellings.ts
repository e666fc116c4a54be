/** @file The spellings that 0.5.0 accepted without showing them. The changelog lists their replacements. */

const REMOVED = [
  /^hypersync (migrate cancel|agents lookup|personal-data keys backup)\b/,
  /^(hyper-install gc|hyper-registry fsck|hyper-publish (sigstore configure|keys ceremony new-key))\b/,
  / --(days|audit-retention-days|(governance-)?epoch-seconds|signed-url-seconds) VALUE$/,
  /^hypersync (upgrade( start)? --dry-run|quota( show)? --partial|invite( issue)? --(list|revoke VALUE))$/,
];

/** Each subcommand of these groups also accepted the flags of the others. */
const SHARED_FLAG =
  /^(hypersync (?:lease|members|migrate|leader|feature-version|snapshot|audit|upgrade auto|personal-data keys)|hyper-install (?:reports|services))(?: [a-z][a-z-]*)?( -.*)/;

/** Returns the lines of the released surface that the current one lacks, although the manual showed them. */
export function lostSpellings(released: readonly string[], current: readonly string[]): readonly string[] {
  // The surface lists commands, not their aliases. A test of the publisher runs this one.
  const renamed = released.map((line) => line.replace(/^hyper-publish yank\b/, 'hyper-publish recall'));
  return renamed.filter((line) => {
    if (current.includes(line) || REMOVED.some((pattern) => pattern.test(line))) return false;
    const [, group, flag = ''] = SHARED_FLAG.exec(line) ?? [];
    return group === undefined || !current.some((other) => other.startsWith(`${group} `) && other.endsWith(flag));
  });
}
