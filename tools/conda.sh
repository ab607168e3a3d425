# shellcheck shell=bash
# Fetches pinned packages of conda-forge into the current folder, without conda. CONDA_CHANNEL_ALIAS names a mirror,
# as it does for conda. Sourced by scripts that define fail.
client=@conda-org/rattler@0.3.5

# conda's own client library knows where the channel is. It answers for packages, so it is asked for one
# that has no dependencies. The distribution's Node.js is new enough for it.
channel_address() {
  if [ -n "${CONDA_CHANNEL_ALIAS:-}" ]; then
    echo "${CONDA_CHANNEL_ALIAS%/}/conda-forge/"
    return
  fi
  npm install --prefix . --ignore-scripts --no-audit --no-fund --loglevel=error "$client" >/dev/null &&
    node --no-warnings -e 'require("@conda-org/rattler").simpleSolve(["tzdata"], ["conda-forge"], ["noarch"], []).then(
      ([found]) => console.log(new URL("..", found.url).href),
      (error) => { console.error(String(error)); process.exit(1); })'
}

# unpack_conda_package PACKAGE SHA256: one for x86-64.
unpack_conda_package() {
  local advice='check the network, or set CONDA_CHANNEL_ALIAS to a mirror'
  [ -n "${channel:-}" ] || channel=$(channel_address) || fail "conda-forge was not found; $advice"
  curl --fail --location --silent --show-error --connect-timeout 30 --speed-time 60 --output package.conda \
    "${channel}linux-64/$1.conda" || fail "the download of $1 failed; $advice"
  sha256sum --check --status <<<"$2  package.conda" ||
    fail "the download of $1 does not have the pinned SHA-256, and was discarded; check the mirror or proxy"
  unzip -p package.conda "pkg-$1.tar.zst" | tar --zstd --no-same-owner -x || fail "$1 could not be unpacked"
}
