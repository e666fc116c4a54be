/** @file The check with which `install.sh` and the self-extracting installer begin, before Node.js can run. */

/** The pinned Node.js binaries use symbols of glibc 2.28. */
const MIN_GLIBC_MINOR = 28;

/** What the self-extracting installer runs. `a|b` stands for either program. */
export const UNPACKING_PROGRAMS: readonly string[] = [
  'tar',
  'gzip',
  'sha256sum|openssl',
  'tail',
  'mktemp',
  'mkdir',
  'chmod',
  'mv',
  'rm',
];

/**
 * Shell code that sets `library` if the loader cannot find libatomic, without which Node.js does not start. Asking the
 * loader to preload it searches the same places as the start of Node.js, and needs no further program.
 */
const FIND_LIBATOMIC = `library=
[ "$libc" = musl ] || case $(LD_PRELOAD=libatomic.so.1 /bin/sh -c : 2>&1 || true) in
  *libatomic.so.1*) library=' Node.js needs libatomic.so.1, which this host lacks.' ;;
esac`;

/**
 * Returns shell code that defines `has PROGRAM`, and calls the script's `fail` with everything that the host lacks. A C
 * library that cannot be identified passes.
 */
export function hostCheck(programs: readonly string[]): string {
  return `has() { command -v "$1" >/dev/null 2>&1; }
libc='' absent=''
case $(getconf GNU_LIBC_VERSION 2>/dev/null || ldd --version 2>&1 || true) in
  *musl*) libc=musl ;;
  'glibc 2.'*)
    minor=$(getconf GNU_LIBC_VERSION); minor=\${minor#*.}; minor=\${minor%%[!0-9]*}
    [ "$minor" -ge ${MIN_GLIBC_MINOR} ] || libc="glibc 2.$minor" ;;
esac
${FIND_LIBATOMIC}
for need in ${programs.map((program) => `'${program}'`).join(' ')}; do
  has "\${need%|*}" || has "\${need#*|}" || absent="\${absent:+$absent, }\${need%|*}"
done
lacking=\${absent:+ This host lacks these programs: $absent.}$library
[ -z "$libc" ] || fail 78 "HyperSync needs glibc 2.${MIN_GLIBC_MINOR} or newer, but this host has $libc.$lacking" \\
  'use another distribution, or the container image.'
[ -z "$library" ] || fail 78 "\${lacking# }" \\
  "install \${absent:+those programs and }the package libatomic1 (apt-get, zypper) or libatomic (dnf), and repeat the command."
[ -z "$absent" ] || fail 78 "\${lacking# }" 'install them with dnf, apt-get or zypper, and repeat the command.'`;
}
