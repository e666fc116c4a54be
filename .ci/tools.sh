# shellcheck shell=bash
# Installs the outside programs that the jobs need. Each function does nothing if its programs are there.

readonly TOOLS="${XDG_CACHE_HOME:-$HOME/.cache}/hypersync-ci"

readonly DEBIAN_PACKAGES=(
  ansible-core chromium curl e2fsprogs etcd-client etcd-server firefox-esr g++ iproute2 jq libdevmapper1.02.1 libseccomp2
  make nats-server nginx-light openssl patroni postgresql prometheus python3-etcd python3-etcd3 python3-etcd3gw
  python3-grpc-tools python3-grpcio lsof procps shellcheck softhsm2 systemd
)
# These are unpacked, not installed, so that they neither start a service nor replace the machine's own Docker.
readonly ENGINE_PACKAGES=(busybox-static containerd docker.io runc)
readonly NETWORK_PACKAGES=(
  containernetworking-plugins iptables libip4tc2 libip6tc2 libnetfilter-conntrack3 libnfnetlink0 libxtables12
)
# Debian has none of these, or only old ones.
readonly LINT_PACKAGES=(actionlint=1.7.12)
readonly SCHEDULER_PACKAGES=(util-linux=2.42.2)
readonly KUBERNETES_PACKAGES=(
  kubernetes-helm=4.2.0 kubernetes-server=1.34.3 kubernetes-client=1.34.3 docker-compose=5.5.1 cosign=3.0.4 grpcurl=1.9.3
)
readonly DNS_PACKAGES=(coredns=1.8.4)
readonly GITEA_PACKAGES=(gitea=1.25.5)
readonly CLOUD_PACKAGES=(
  opentofu=1.11.5 terraform-provider-aws=6.46.0 terraform-provider-azurerm=4.74.0 moto=5.1.22 flask flask-cors seaweedfs=4.18
)

# Runs a command during which Debian's packages start no servers, unless the machine has its own policy for that.
without_services() {
  local policy=/usr/sbin/policy-rc.d status=0
  if [ -e "$policy" ]; then
    "$@"
    return
  fi
  printf '#!/bin/sh\nexit 101\n' >"$policy"
  chmod +x "$policy"
  "$@" || status=$?
  rm "$policy"
  return "$status"
}

# Without root or apt, the programs must already be on the PATH.
install_debian() {
  if ! command -v apt-get >/dev/null || [ "$(id -u)" != 0 ]; then return; fi
  local package missing=()
  for package in "$@"; do dpkg -s "$package" >/dev/null 2>&1 || missing+=("$package"); done
  if [ "${#missing[@]}" = 0 ]; then return; fi
  apt-get update -qq
  without_services env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq "${missing[@]}" >/dev/null
}

# Installs conda-forge packages into $TOOLS/NAME, and again whenever the list changes.
install_conda() {
  local prefix="$TOOLS/$1"
  shift
  if [ "$(cat "$prefix/.packages" 2>/dev/null)" = "$*" ]; then return; fi
  rm -rf "$prefix"
  micromamba create --quiet --yes --prefix "$prefix" --override-channels --channel conda-forge "$@"
  echo "$*" >"$prefix/.packages"
}

# Unpacks Debian packages into $TOOLS/NAME/root, and moves their programs to $TOOLS/NAME/bin. Without root or apt, the
# programs must already be on the PATH.
unpack_debian() {
  if ! command -v apt-get >/dev/null || [ "$(id -u)" != 0 ]; then return; fi
  local prefix="$TOOLS/$1" archive
  shift
  if [ "$(cat "$prefix/.packages" 2>/dev/null)" = "$*" ]; then return; fi
  rm -rf "$prefix"
  mkdir -p "$prefix/bin" "$prefix/archives"
  apt-get update -qq
  (cd "$prefix/archives" && apt-get download -qq "$@")
  for archive in "$prefix"/archives/*.deb; do dpkg-deb --extract "$archive" "$prefix/root"; done
  find "$prefix/root" -type f -regex '.*/s?bin/[^/]+' -exec mv -t "$prefix/bin" {} +
  rm -rf "$prefix/archives"
  echo "$*" >"$prefix/.packages"
}

# Installs a Docker engine and the parts of a Kubernetes node.
install_container_programs() {
  install_debian curl etcd-server iproute2 jq libdevmapper1.02.1 libnftnl11 libseccomp2 openssl
  unpack_debian engine "${ENGINE_PACKAGES[@]}"
  unpack_debian network "${NETWORK_PACKAGES[@]}"
  install_conda kubernetes "${KUBERNETES_PACKAGES[@]}"
  install_conda dns "${DNS_PACKAGES[@]}"
}

# Builds the image of the systemd hosts. A second call waits for the first.
install_host_image() { test/hosts/harness/image.sh >/dev/null; }

install_programs() {
  install_debian "${DEBIAN_PACKAGES[@]}"
  install_container_programs
  install_conda cloud "${CLOUD_PACKAGES[@]}"
  install_conda gitea "${GITEA_PACKAGES[@]}"
}

# Set-up installs without scripts, so the PKCS#11 binding is not built yet.
build_pkcs11_binding() {
  if [ -e node_modules/pkcs11js/build/Release/pkcs11.node ]; then return; fi
  npm_config_nodedir="$PWD/node_modules/node-linux-$(node -p process.arch)" npm rebuild pkcs11js --ignore-scripts=false
}

# The cloud tools and Gitea come last, because they bring a Python and a Git that must not hide the system's.
export PATH="$TOOLS/kubernetes/bin:$PATH:$TOOLS/engine/bin:$TOOLS/lint/bin:$TOOLS/cloud/bin:$TOOLS/gitea/bin"
