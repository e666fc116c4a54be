import { MIRROR_LINE, type InstallerDownload } from '@hypersync/manifest';
import { hostCheck, UNPACKING_PROGRAMS } from './host-check.ts';

const DOWNLOADING_PROGRAMS: readonly string[] = ['curl|wget', 'sha512sum', 'sed', 'dirname', 'cat', 'touch'];

/**
 * Defines `setting KEY`, which reads the installer's YAML file as editors save it. The first `sed` undoes UTF-16 and
 * other line endings. The second removes byte-order marks and comments, and splits a mapping in braces into lines. The
 * third prints the key's value, which may be quoted or stand on the next line.
 */
const READ_SETTING = String.raw`setting() (
  [ -f "$config" ] || exit 0
  export LC_ALL=C
  sed 's/\x00//g; s/\r/\n/g' "$config" |
    sed -E 's/^(\xef\xbb\xbf|\xff\xfe|\xfe\xff)+//; s/(^|\s)#.*//; /^\s*$/d; /^\s*[{]/s/[{},]/\n/g; s/[,}]\s*$//' |
    sed -nE "/^\s*[\"']?$1[\"']?\s*:/{s/^[^:]*:\s*//; /^([>|]-?\s*)?\$/n; s/^\s*[\"']?//; s/[\"']?\s*\$//; p;}"
)`;

/** The part of the script that is the same for every vendor. It needs `vendor`, `mirror`, `platform` and `digest`. */
const DOWNLOAD_AND_RUN = `# As in the installer, a flag overrides the environment, which overrides the file.
registry=\${HYPERSYNC_REGISTRY:-} ca=\${HYPERSYNC_CA:-} config=\${HYPERSYNC_CONFIG:-} last=
for word in "$@"; do
  case $last in --registry) registry=$word ;; --ca) ca=$word ;; --config) config=$word ;; esac
  case $word in --registry=*) registry=\${word#*=} ;; --ca=*) ca=\${word#*=} ;; --config=*) config=\${word#*=} ;; esac
  last=$word
done
for file in "\${XDG_CONFIG_HOME:-\${HOME:-}/.config}/hypersync/install.yaml" /etc/hypersync/install.yaml; do
  if [ -z "$config" ] && [ -r "$file" ]; then config=$file; fi
done
${READ_SETTING}
[ -n "$registry" ] || registry=$(setting registry)
if [ -z "$registry" ] && [ -n "$mirror" ]; then export HYPERSYNC_REGISTRY="$mirror"; fi
registry=\${registry:-\${mirror:-$vendor}}
if [ -z "$ca" ]; then ca=$(setting ca); case $ca in '' | /*) ;; *) ca=$(dirname "$config")/$ca ;; esac; fi
case $registry in
  *@*) fail 64 'the address of the registry must not contain credentials.' 'remove them, and pass --token-file.' ;;
  http://* | https://*) ;;
  *) fail 64 'the address of the registry must start with https://.' 'correct --registry or HYPERSYNC_REGISTRY.' ;;
esac

# The installer unpacks Node.js in the same directory, so it must allow programs to run.
work=
trap '[ -z "$work" ] || rm -rf "$work"' EXIT
trap 'exit 130' HUP INT TERM
for parent in "\${TMPDIR:-}" /var/tmp /tmp "\${HOME:-}" /var/lib; do
  if [ -z "$parent" ] || ! work=$(mktemp -d "$parent/hyper-install.XXXXXXXX" 2>/dev/null); then continue; fi
  free=$(df -Pk "$work" 2>/dev/null | { read -r _ && read -r _ _ _ kib _ && echo "$kib"; }) || free=300000
  if [ "$free" -ge 300000 ] && touch "$work/probe" && chmod 700 "$work/probe" && [ -x "$work/probe" ]; then break; fi
  rm -rf "$work"; work=
done
[ -n "$work" ] || fail 73 'no temporary directory is writable, has 300 MB free and allows programs to run.' 'set TMPDIR to one.'

if [ -n "$ca" ]; then
  cat -- "$ca" >"$work/ca.pem" || fail 78 "cannot read the CA file $ca." 'correct --ca or HYPERSYNC_CA.'
  # The registry may redirect to a bucket with a public certificate.
  { echo; cat /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt || true; } >>"$work/ca.pem" 2>/dev/null
fi
url=\${registry%/}/-/hypersync/tuf/targets/$digest.hyper-install-$platform
printf 'Downloading hyper-install for %s from %s\\n' "$platform" "$registry" >&2
if has curl; then
  curl -fsSL --retry 2 --connect-timeout 30 -y 60 -Y 1 \${ca:+--cacert "$work/ca.pem"} -o "$work/installer" "$url"
else
  wget -nv -t 3 -T 60 \${ca:+--ca-certificate "$work/ca.pem"} -O "$work/installer" "$url"
fi </dev/null || fail 69 "cannot download the installer from $registry to $work." \\
  'fetch install.sh again and repeat the command. Pass --ca FILE for a private CA. An npm mirror has no installer.'
[ "$(sha512sum <"$work/installer")" = "$digest  -" ] ||
  fail 80 'the download does not have the published digest, so it was not run.' 'repeat the command, and tell your vendor if it fails again.'
XDG_CACHE_HOME=$work sh "$work/installer" "$@"
`;

/** Returns the line of the script that names the vendor's registry. */
export function vendorLine(registry: string): string {
  return `vendor='${registry.replaceAll("'", `'\\''`)}'`;
}

/**
 * Returns the text of `install.sh`. All of it is one brace group, which a shell reads to its end before it runs any of
 * it, so a download that is cut off does nothing.
 */
export function installScript(registry: string, downloads: readonly InstallerDownload[]): string {
  const digests = downloads.map(({ platform, sha512 }) => `  ${platform}) digest=${sha512} ;;`);
  const platforms = downloads.map(({ platform }) => platform).join(' and ');
  return `#!/bin/sh
# Downloads hyper-install for this host, checks its digest, and runs it with these arguments and this standard input.
#   curl -fsSL REGISTRY/install.sh | sudo sh -s -- --tier CORE
{
set -eu
${vendorLine(registry)}
${MIRROR_LINE}
fail() { printf 'install.sh: %s\\nnext: %s\\n' "$2" "$3" >&2; exit "$1"; }

# The shell has the option s if it reads this script from standard input.
for word in "$@"; do
  case $- in *c*) break ;; *s*) ;; *) break ;; esac
  case \${word#--*=} in - | /dev/stdin)
    fail 64 "the argument '$word' names standard input, but that is this script." \\
      'name a file instead, or save the script first, as in: sudo sh install.sh --join - <invitation' ;;
  esac
done
case $(uname -s)-$(uname -m) in
  Linux-x86_64) platform=linux-x64 ;;
  Linux-aarch64 | Linux-arm64) platform=linux-arm64 ;;
  Darwin-*) fail 78 'This script sets up Linux hosts.' 'to develop on macOS, ask your vendor for the hyper-install directory.' ;;
  *) fail 78 "HyperSync needs Linux on x64 or arm64, but this is $(uname -s) on $(uname -m)." 'use another host.' ;;
esac
${hostCheck([...DOWNLOADING_PROGRAMS, ...UNPACKING_PROGRAMS])}
case $platform in
${digests.join('\n')}
  *) fail 78 "the vendor publishes no installer for $platform, only for ${platforms}." 'ask your vendor for one.' ;;
esac

${DOWNLOAD_AND_RUN}exit
}
`;
}
