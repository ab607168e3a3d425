#!/bin/sh
# Compiles the BPF objects that are older than their sources.
set -eu
cd "$(dirname "$0")"
out=../../../target/classes/dev/sluice/plane/xdp/bpf
mkdir -p "$out"
# tools/build.sh starts this before Maven does, and explains the kinds.
kind=${SLUICE_BUILD:-whole}
exec 9<"$out"
flock 9

missing=
for tool in clang llvm-strip; do
  command -v "$tool" >/dev/null 2>&1 || missing="$missing $tool"
done
[ -e /usr/include/bpf/bpf_helpers.h ] || missing="$missing libbpf-dev"
if [ -n "$missing" ]; then
  echo "plane-xdp: cannot compile the BPF programs, missing:$missing. ./dev setup installs them." >&2
  exit 1
fi

# The UAPI headers of the machine; asm/ lies in a folder named by the architecture.
arch=$(uname -m)

# compile SOURCE OBJECT [FLAG...]
compile() {
  source=$1
  object=$out/$2.bpf.o
  shift 2
  if [ -e "$object" ] && [ -z "$(find . -newer "$object" | head -n 1)" ]; then
    return
  fi
  clang -g -O2 -target bpf -mcpu=v3 -Wall -Wextra -Wno-unused-parameter -Wno-missing-field-initializers \
    -Wno-sign-compare -Werror -fdebug-compilation-dir=. "$@" \
    "-I/usr/include/$arch-linux-gnu" -I. -c "$source" -o "$object.tmp"
  llvm-strip -g "$object.tmp"
  # A plane knows by it whether the programs that run are these.
  sha256sum <"$object.tmp" | cut -c 1-64 >"${object%.bpf.o}.sha256"
  mv "$object.tmp" "$object"
}

# compile_for SUFFIX [FLAG]: the plane's objects for one processor.
compile_for() {
  for file in *.bpf.c; do
    compile "$file" "${file%.bpf.c}$1" ${2:-} &
    # For kernels before 6.0, and very large tables: include/maps.h.
    compile "$file" "${file%.bpf.c}_small$1" -DSMALL_VALUES ${2:-}
    wait $!
  done
}

x86_64() { compile_for ""; }
arm64() { compile_for _arm64 -DWEAK_ORDER; } # include/order.h

case $kind:$arch in
  local:aarch64 | tested:aarch64) arm64 ;;
  local:* | tested:*) x86_64 ;;
  *)
    x86_64
    arm64
    ;;
esac
[ "$kind" != local ] || exit 0
for file in bench/*.bpf.c; do
  compile "$file" "$(basename "$file" .bpf.c)"
done
