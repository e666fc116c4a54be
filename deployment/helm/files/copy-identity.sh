#!/bin/sh
# Usage: copy-identity.sh IDENTITIES CERTIFICATES TARGET [SECONDS]
# Copies the files of the pod $POD_NAME out of volumes that hold the files of all pods. With SECONDS, repeats at that
# interval until it is stopped. CERTIFICATES holds what cert-manager issued, or is an empty string.
set -eu
umask 077
identities=$1 certificates=$2 target=$3 interval=${4:-}
files='node.yaml node.crt node.key ca.crt signing.key api.tokens'

# The kubelet updates a volume by replacing its ..data link. Resolving the link once gives a consistent set of files.
version_of() { readlink -e "$1/..data" || echo "$1"; }

stage() {
  from=$(version_of "$identities")
  issued=$from
  [ -z "$certificates" ] || issued=$(version_of "$certificates")
  # Some cert-manager issuers do not provide the CA certificate.
  ca=$issued/$POD_NAME.ca.crt
  [ -s "$ca" ] || ca=$from/$POD_NAME.ca.crt
  cp "$from/$POD_NAME.node.yaml" "$1/node.yaml" &&
    cp "$from/$POD_NAME.signing.key" "$1/signing.key" &&
    cp "$from/api.tokens" "$1/api.tokens" &&
    cp "$issued/$POD_NAME.node.crt" "$1/node.crt" &&
    cp "$issued/$POD_NAME.node.key" "$1/node.key" &&
    cp "$ca" "$1/ca.crt" &&
    chmod 0400 "$1"/*
}

has_changed() {
  for file in $files; do cmp -s "$1/$file" "$target/$file" || return 0; done
  return 1
}

# Replaces all files with one rename, so that the node never sees a certificate with the key of another.
copy() {
  staged=$(mktemp -d "$target/..version.XXXXXX")
  stage "$staged" || { rm -rf "$staged"; return 1; }
  has_changed "$staged" || { rm -rf "$staged"; return 0; }
  previous=$(readlink -e "$target/..data" || true)
  ln -sfn "${staged##*/}" "$target/..next"
  mv -T "$target/..next" "$target/..data"
  for file in $files; do [ -L "$target/$file" ] || ln -s "..data/$file" "$target/$file"; done
  [ -z "$previous" ] || rm -rf "$previous"
  echo "Copied the configuration, certificates and tokens of $POD_NAME."
}

if [ -z "$interval" ]; then
  copy
  exit
fi

# The signal may come while no sleep is running, and a failed kill must not become the exit status.
trap 'kill "${!:-}" 2>/dev/null || true; exit 0' TERM INT
while :; do
  copy || echo "The files of $POD_NAME are incomplete. The previous ones stay in use." >&2
  sleep "$interval" &
  wait "$!"
done
