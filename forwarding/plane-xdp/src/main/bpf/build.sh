#!/bin/sh
# Compiles the BPF objects: build.sh OUTPUT-DIRECTORY. Only what is older than its sources.
set -eu
out=$1
mkdir -p "$out"
out=$(cd "$out" && pwd)
cd "$(dirname "$0")"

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
  if [ -e "$object" ] && [ -z "$(find . -type f -newer "$object" | head -n 1)" ]; then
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

for source in *.bpf.c; do
  name=$(basename "$source" .bpf.c)
  jobs=
  for machine in "" _arm64; do
    order=
    [ -z "$machine" ] || order=-DWEAK_ORDER # include/order.h
    compile "$source" "$name$machine" $order &
    jobs="$jobs $!"
    # For kernels before 6.0: include/maps.h.
    compile "$source" "${name}_small$machine" -DSMALL_VALUES $order &
    jobs="$jobs $!"
  done
  for job in $jobs; do
    wait "$job"
  done
done
for source in bench/*.bpf.c; do
  [ -e "$source" ] || continue
  compile "$source" "$(basename "$source" .bpf.c)"
done
