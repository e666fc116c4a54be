#!/usr/bin/env bash
# Fills a folder with a stand-in for the image's base: Node.js and this machine's copies of Debian's basic programs.
# Usage: base.sh FOLDER NODE
set -euo pipefail
umask 022

readonly PACKAGES=(bash coreutils dash diffutils findutils grep gzip hostname sed tar)
mapfile -t programs < <(dpkg --listfiles "${PACKAGES[@]}" | grep -E '^(/usr)?/bin/.')
programs+=(/usr/bin/{awk,flock,getent,setpriv,setsid})

mkdir -p "$1"/{etc,opt,root,run,usr/bin,usr/local/{bin,lib},var/lib}
cd "$1"
mkdir --mode 1777 tmp
ln -s usr/bin bin
cp --dereference "${programs[@]}" usr/bin
cp "$2" usr/local/lib/node
cp "${0%/*}/../../harness/short-self-test.mjs" usr/local/lib
# A change of the installation self-tests one plugin, and `validate` tests all.
cat >usr/local/bin/node <<'END'
#!/bin/sh
case "$1 $2" in
  *' validate') ;;
  /opt/hyper-install/*) set -- --import /usr/local/lib/short-self-test.mjs "$@" ;;
esac
exec /usr/local/lib/node "$@"
END
chmod +x usr/local/bin/node
# ldd fails for the scripts among the programs.
{ ldd "${programs[@]}" "$2" 2>/dev/null || true; } | grep -oP '/\S+(?= \(0x)' | sort -u |
  xargs cp --dereference --parents --target-directory .
echo 'root:x:0:0::/root:/bin/sh' >etc/passwd
echo 'root:x:0:' >etc/group
echo 'hosts: files dns' >etc/nsswitch.conf
