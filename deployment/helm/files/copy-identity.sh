#!/bin/sh
# Usage: copy-identity.sh IDENTITIES CERTIFICATES TARGET [SECONDS]
# Copies the files of the pod $POD_NAME out of volumes that hold the files of all pods. With SECONDS, repeats at that
# interval until it is stopped. CERTIFICATES holds what cert-manager issued, or is an empty string.
set -eu
umask 077
identities=$1 certificates=$2 target=$3 interval=${4:-}
copied=

# The kubelet updates a volume by replacing its ..data link. Resolving the link once gives a consistent set of files.
version_of() { readlink -e "$1/..data" || echo "$1"; }

stage() {
  ls "$from/$POD_NAME.signing.key" "$issued/$POD_NAME.node.crt" "$issued/$POD_NAME.node.key" >/dev/null || return
  cat "$from/api.tokens" >"$1/api.tokens" || return
  # A Secret that is restored from a backup lacks later revocations until the rollout has put them back.
  if [ -e "$from/client-keys" ]; then
    grep -s '^none ' "$target/api.tokens" | grep -vxFf "$from/api.tokens" >>"$1/api.tokens" || true
  fi
  for file in "$from/$POD_NAME".* "$issued/$POD_NAME".*; do
    name=${file##*/"$POD_NAME".}
    # Some cert-manager issuers leave ca.crt empty. A changed node.yaml takes a new pod.
    if [ "$name" = node.yaml ] || { [ -e "$1/$name" ] && [ ! -s "$file" ]; }; then continue; fi
    cp -f "$file" "$1/$name" || return
  done
  chmod 0400 "$1/ca.crt" "$1"/*
}

# Replaces all files with one rename, so that the node never sees a certificate with the key of another.
copy() {
  from=$(version_of "$identities")
  issued=$from
  [ -z "$certificates" ] || issued=$(version_of "$certificates")
  [ "$from $issued" != "$copied" ] || [ "$from" = "$identities" ] || return 0
  staged=$(mktemp -d "$target/..version.XXXXXX")
  stage "$staged" || { rm -rf "$staged"; return 1; }
  copied="$from $issued"
  if diff -r "$staged" "$target/..data" >/dev/null 2>&1; then rm -rf "$staged"; return 0; fi
  previous=$(readlink -e "$target/..data" || true)
  ln -sfn "${staged##*/}" "$target/..next"
  mv -T "$target/..next" "$target/..data"
  for file in "$staged"/*; do [ -L "$target/${file##*/}" ] || ln -s "..data/${file##*/}" "$target/"; done
  [ -z "$previous" ] || rm -rf "$previous"
  echo "Copied the certificates, tokens and other files of $POD_NAME."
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
